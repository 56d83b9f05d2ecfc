import { testMixedCluster } from "./mixed_cluster.ts";

testMixedCluster("witness", "two servers and a witness");
