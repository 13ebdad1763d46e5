using System.IO.Pipelines;
using Microsoft.AspNetCore.Http;
using Waverless.AspNetCore.Problems;
using Waverless.Binary;

namespace Waverless.AspNetCore.Functions;

/// <summary>Decompresses request bodies, so that functions receive the plain content.</summary>
internal static class CompressedBody
{
    private const string KnownEncodings = "gzip, br, deflate";

    /// <summary>
    /// Rejects a request with an unknown content encoding. Returns null if the encoding is
    /// supported or absent.
    /// </summary>
    public static Task? RejectUnknown(HttpContext context)
    {
        var encoding = EncodingOf(context.Request);
        if (encoding is null || DecompressedStream.Open(Stream.Null, encoding) is not null)
        {
            return null;
        }

        context.Response.Headers.AcceptEncoding = KnownEncodings;
        return FunctionResponder.RejectAsync(
            context,
            StatusTable.EncodingUnknown,
            $"The Content-Encoding is '{encoding}'; expected one of: {KnownEncodings}."
        );
    }

    /// <summary>Returns the decompressed body. Null if the body is not compressed.</summary>
    public static PipeReader? Open(HttpRequest request) =>
        EncodingOf(request) is { } encoding
        && DecompressedStream.Open(ClientBody.OpenStream(request.HttpContext), encoding) is { } body
            ? PipeReader.Create(body)
            : null;

    private static string? EncodingOf(HttpRequest request)
    {
        var encoding = request.Headers.ContentEncoding;
        return
            encoding.Count == 0
            || encoding.ToString() is var name
                && (name.Length == 0 || name.Equals("identity", StringComparison.OrdinalIgnoreCase))
            ? null
            : encoding.ToString().Trim();
    }
}
