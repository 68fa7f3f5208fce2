/**
 * Keeps chai from truncating values in assertion messages unless they are very long, because the summary shows only the message.
 */
import { config } from "chai";

config.truncateThreshold = 2_000;
