using CsCheck;

namespace Waverless.Invocations.Idempotency;

public sealed class StoredResponseTests
{
    [Fact]
    public void A_stored_response_round_trips_and_omits_an_oversized_body() =>
        Gen.Select(Gen.Byte.Array[32], Gen.String[0, 20].Null(), Gen.Byte.Array[0, 200])
            .Seeded()
            .Sample(
                (fingerprint, type, body) =>
                {
                    var result = InvocationResult.Completed(body, type);
                    var response = StoredResponse.Of(fingerprint, result, bodyBytesMax: 100);
                    var read = StoredResponse.Decode(response.Encode())!;

                    Assert.Equal(fingerprint, read.Fingerprint.ToArray());
                    Assert.Equal(body.Length > 100, read.IsBodyOmitted);
                    Assert.Equal(body.Length > 100 ? [] : body, read.Body.ToArray());
                }
            );

    [Fact]
    public void Random_bytes_decode_to_a_response_or_null() =>
        Gen
            .Byte.Array[0, 80]
            .Seeded()
            .Sample(bytes =>
            {
                if (StoredResponse.Decode(bytes) is { } response)
                {
                    Assert.True(response.Body.Length <= bytes.Length);
                    Assert.Equal(StoredResponse.FingerprintBytes, response.Fingerprint.Length);
                }
            });
}
