import { testMixedCluster } from "./mixed_cluster.ts";

testMixedCluster("three", "three servers");
