using Waverless.Kv;

namespace Waverless.Invocations;

/// <summary>Reads the blob of a response for a caller that has no HTTP response to stream it to.</summary>
internal static class BlobResults
{
    /// <summary>Returns the result with the blob as its body, or with status 404 if it is gone.</summary>
    public static async Task<InvocationResult> AddContentAsync(
        this BlobBody blob,
        InvocationResult result,
        IKvStore storedKeys,
        int bytesMax,
        CancellationToken ct
    )
    {
        using var reader = await storedKeys.OpenBlobReadAsync(blob.Key, ct);
        if (blob.FindChange(reader?.Number) is { } changed)
        {
            return changed;
        }

        if (reader is null)
        {
            return result with { Head = new(404, []) };
        }

        if (reader.Length > bytesMax)
        {
            return InvocationResult.Fail(
                InvocationStatus.TooLarge,
                $"The function has completed, but its blob has {reader.Length} bytes; expected at most "
                    + $"{bytesMax}. Return an address from which to download the blob."
            );
        }

        using var content = new MemoryStream((int)reader.Length);
        await reader.CopyToAsync(content, ct: ct);
        return result with
        {
            Body = content.ToArray(),
            ContentType = result.ContentType ?? reader.ContentType,
        };
    }
}
