/** Typos in the mirror disk of the PostgreSQL recipe. */
import { testTypos } from "./typos.ts";

testTypos("postgresql-mirror", "kernel", /\.data\./);
