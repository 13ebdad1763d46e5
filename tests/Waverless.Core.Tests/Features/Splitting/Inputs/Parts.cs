using System.IO.Compression;
using System.Text;
using Waverless.Apps;
using Waverless.Invocations;

namespace Waverless.Splitting;

/// <summary>Cuts a source into the parts that a function would receive.</summary>
internal static class Parts
{
    public static Task<List<string>> ReadAsync(
        string text,
        FunctionSplit split,
        string? type = null
    ) => ReadAsync(Encoding.UTF8.GetBytes(text), split, type);

    public static async Task<List<string>> ReadAsync(
        byte[] bytes,
        FunctionSplit split,
        string? type = null,
        string? encoding = null
    )
    {
        var source = new InputSource("in", new MemoryStream(bytes))
        {
            ContentType = type,
            ContentEncoding = encoding,
        };
        var rules = InputRules.Of(split, source);
        var place = new PartPlace
        {
            Source = "in",
            Format = rules.Format,
            Separator = rules.Separator,
        };
        using var reader = new PartReader(source.Content, rules);
        var parts = new List<string>();
        var ct = TestContext.Current.CancellationToken;
        while (await reader.ReadAsync(ct) is { IsEmpty: false } records)
        {
            if (reader.StoredOffset is { } start)
            {
                Assert.True(bytes.AsSpan((int)start).StartsWith(records.Span));
            }

            byte[] part = [.. reader.Header, .. records.Span, 0];
            var length = LineEnds.Normalize(part, part.Length - 1, place);
            parts.Add(Encoding.UTF8.GetString(part, 0, length));
        }

        return parts;
    }

    public static async Task AssertRefusedAsync(Task reading, string reason)
    {
        var refused = await Assert.ThrowsAsync<InvocationRefusedException>(() => reading);
        Assert.StartsWith($"The input 'in' {reason}", refused.Message, StringComparison.Ordinal);
    }

    public static byte[] Compress(byte[] bytes, string encoding = "gzip")
    {
        var packed = new MemoryStream();
        using (
            Stream packer = encoding switch
            {
                "gzip" => new GZipStream(packed, CompressionLevel.Fastest),
                "deflate" => new ZLibStream(packed, CompressionLevel.Fastest),
                _ => new BrotliStream(packed, CompressionLevel.Fastest),
            }
        )
        {
            packer.Write(bytes);
        }

        return packed.ToArray();
    }
}
