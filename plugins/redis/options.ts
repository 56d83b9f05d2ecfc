/** The options of the `redis` resource and monitor. */
import type { OptionSpecs } from "../../core/plugin/options.ts";
import { PASSWORD } from "../lib/password.ts";

export interface LoginOptions {
  host: string;
  port: number;
  user?: string;
  password?: string;
}

export interface RedisOptions extends LoginOptions {
  replicaOf: string;
  service: string;
}

export const LOGIN_OPTIONS: OptionSpecs = {
  host: { type: "string", default: "127.0.0.1", description: "host name or IP address of this server's Redis" },
  port: { type: "integer", default: 6379, min: 1, max: 65_535, description: "TCP port of Redis, without TLS" },
  user: { type: "string", description: "ACL user to log in as; default: the user that `requirepass` protects" },
  password: PASSWORD,
};

export function validateLogin({ user, password }: LoginOptions): string[] {
  return user !== undefined && password === undefined ? ["user: needs a login; set `password`, or remove `user`"] : [];
}
