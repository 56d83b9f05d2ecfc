import { registerHalf } from "./half.ts";

await registerHalf(0);
