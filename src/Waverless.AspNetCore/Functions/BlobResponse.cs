using System.Security.Cryptography;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Net.Http.Headers;
using Waverless.AspNetCore.Problems;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Nodes;

namespace Waverless.AspNetCore.Functions;

/// <summary>
/// Sends a blob as the response of a function, with support for ranges and for the header
/// <c>If-None-Match</c>. The content is read in chunks.
/// </summary>
internal static class BlobResponse
{
    private const string Binary = "application/octet-stream";

    public static async Task WriteAsync(HttpContext context, BlobBody blob, string? contentType)
    {
        var store = context.RequestServices.GetRequiredService<Node>().StoredKeys(blob.App);
        using var reader = await store.OpenBlobReadAsync(blob.Key, context.RequestAborted);
        if (blob.FindChange(reader?.Number) is { } changed)
        {
            context.Response.Headers.Clear();
            await FunctionResponder.FailAsync(
                context,
                StatusTable.Of(changed.Status),
                changed.Error
            );
            return;
        }

        if (reader is null)
        {
            var name = new Kv.KvKey(blob.Key.Utf8[TenantKeys.PrefixLength(blob.Key.Span)..]);
            context.Response.Headers.Clear();
            await FunctionResponder.FailAsync(
                context,
                StatusTable.NotFound,
                $"The blob '{name}' does not exist."
            );
            return;
        }

        var type = MediaType.Of(contentType ?? reader.ContentType ?? Binary, []);
        if (contentType is null && !MediaType.IsPassive(type))
        {
            // The stored type often comes from the user who uploaded the blob. In a sandbox, a page
            // runs no scripts and does not have the host's origin.
            context.Response.Headers.Append(HeaderNames.ContentSecurityPolicy, "sandbox");
        }

        // One URL can select several blobs, whose revisions can be equal.
        var identity = Convert.ToHexStringLower(SHA256.HashData(blob.Key.Span), 0, 8);
        FunctionResponder.AddHeaders(context);
        await using var content = reader.AsStream();
        await TypedResults
            .Stream(
                content,
                type,
                blob.FileName ?? reader.FileName,
                entityTag: new EntityTagHeaderValue($"\"{reader.Number:x}-{identity}\""),
                enableRangeProcessing: true
            )
            .ExecuteAsync(context);
    }
}
