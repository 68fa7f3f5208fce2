const TOPICS = [
  "formation/epoch",
  "formation/application",
  "formation/answer",
  "formation/standing",
] as const;

/** The topics of formation's messages between members. The app's topics must not use this prefix. */
export type FormationTopic = (typeof TOPICS)[number];

export function isFormationTopic(topic: string): topic is FormationTopic {
  return (TOPICS as readonly string[]).includes(topic);
}
