namespace Waverless.Splitting;

/// <summary>Fills buffers without leaving the node's scheduler, as <c>ReadExactlyAsync</c> would.</summary>
internal static class StreamReads
{
    /// <summary>Returns the number of bytes read, which is less than requested only at the end.</summary>
    public static async ValueTask<int> FillAsync(
        this Stream stream,
        Memory<byte> buffer,
        CancellationToken ct
    )
    {
        var count = 0;
        while (
            count < buffer.Length && await stream.ReadAsync(buffer[count..], ct) is > 0 and var read
        )
        {
            count += read;
        }

        return count;
    }
}
