import { registerHalf } from "./half.ts";

await registerHalf(1);
