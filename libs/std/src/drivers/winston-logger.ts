import winston from "winston";
import type { LogFields, Logger } from "../logger.ts";

export interface LoggerOptions {
  /** The lowest level that is logged: debug, info, warn or error. */
  readonly level: string;
}

/** Creates a logger that writes one JSON object per line to standard error, for the systemd journal. */
export function createLogger(options: LoggerOptions): Logger {
  const root = winston.createLogger({
    level: options.level,
    format: winston.format.combine(winston.format.timestamp(), winston.format.json()),
    transports: [new winston.transports.Console({ stderrLevels: ["error", "warn", "info", "debug"] })],
  });
  return wrap(root);
}

function wrap(target: winston.Logger): Logger {
  return {
    debug: (message, fields) => void target.debug(message, fields),
    info: (message, fields) => void target.info(message, fields),
    warn: (message, fields) => void target.warn(message, fields),
    error: (message, fields) => void target.error(message, fields),
    child: (fields: LogFields) => wrap(target.child(fields)),
  };
}
