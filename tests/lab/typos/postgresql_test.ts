/** Typos in the PostgreSQL recipe. */
import { testTypos } from "./typos.ts";

testTypos("postgresql", "container");
