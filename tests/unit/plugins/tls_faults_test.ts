import assert from "node:assert/strict";
import { socketFault } from "../../../core/plugin/http.ts";

Deno.test("TLS: a failure of trust is a refusal, and a protocol error is a failure of the service", () => {
  const symptoms = {
    CERT_HAS_EXPIRED: "certificate-invalid",
    DEPTH_ZERO_SELF_SIGNED_CERT: "certificate-invalid",
    ERR_TLS_CERT_ALTNAME_INVALID: "certificate-invalid",
    ERR_SSL_TLSV13_ALERT_CERTIFICATE_REQUIRED: "certificate-invalid",
    ERR_SSL_TLSV1_ALERT_UNKNOWN_CA: "certificate-invalid",
    ERR_SSL_WRONG_VERSION_NUMBER: "answer-wrong",
    ERR_SSL_TLSV1_ALERT_INTERNAL_ERROR: "answer-wrong",
    ERR_SSL_SSLV3_ALERT_HANDSHAKE_FAILURE: "answer-wrong",
  };
  for (const [code, expected] of Object.entries(symptoms)) {
    const { symptom, uncertain } = socketFault("web", { code, message: "failed" });
    assert.deepEqual([symptom, uncertain], [expected, false], code);
  }
});
