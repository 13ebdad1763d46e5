using System.Security.Cryptography;
using System.Text.Json;

namespace Waverless.Scripts.JavaScript.Web;

/// <summary>Computes the digests and signatures of <c>crypto.subtle</c>.</summary>
internal static class WebFunctions
{
    /// <summary>Largest input of one hash. The deadline cannot interrupt the computation.</summary>
    public const int HashedBytesMax = 64 << 20;

    /// <summary>Runs a function of the prelude. All arguments are untrusted.</summary>
    /// <param name="name"><c>digest</c> or <c>hmac</c>.</param>
    /// <param name="json">An object with <c>hash</c> and, for an HMAC, <c>keyLength</c>.</param>
    /// <param name="body">The key, if any, followed by the data.</param>
    /// <exception cref="ArgumentException">An argument is invalid or too large.</exception>
    public static byte[] Run(
        ReadOnlySpan<byte> name,
        ReadOnlySpan<byte> json,
        ReadOnlySpan<byte> body
    )
    {
        if (body.Length > HashedBytesMax)
        {
            throw new ArgumentException(
                $"crypto.subtle hashes at most {HashedBytesMax >> 20} MiB, but got {body.Length} bytes."
            );
        }

        // The prelude sends fewer than 50 bytes.
        ArgumentOutOfRangeException.ThrowIfGreaterThan(json.Length, 256);
        try
        {
            var arguments = JsonElement.Parse(json);
            var hash = arguments.GetProperty("hash"u8).GetString() switch
            {
                "SHA-1" => HashAlgorithmName.SHA1,
                "SHA-256" => HashAlgorithmName.SHA256,
                "SHA-384" => HashAlgorithmName.SHA384,
                "SHA-512" => HashAlgorithmName.SHA512,
                _ => throw new ArgumentException("The hash algorithm is unknown."),
            };
            if (name.SequenceEqual("hmac"u8))
            {
                var keyLength = arguments.GetProperty("keyLength"u8).GetInt32();
                return CryptographicOperations.HmacData(hash, body[..keyLength], body[keyLength..]);
            }

            return name.SequenceEqual("digest"u8)
                ? CryptographicOperations.HashData(hash, body)
                : throw new ArgumentException("The function is unknown.");
        }
        catch (Exception e)
            when (e
                    is JsonException
                        or KeyNotFoundException
                        or InvalidOperationException
                        or FormatException
            )
        {
            throw new ArgumentException("The arguments of the hash are invalid.", e);
        }
    }
}
