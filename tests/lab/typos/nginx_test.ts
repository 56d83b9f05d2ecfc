/** Typos in the nginx recipe. */
import { testTypos } from "./typos.ts";

testTypos("nginx", "container");
