using System.Buffers;
using Microsoft.AspNetCore.Http;
using Waverless.AspNetCore.Problems;

namespace Waverless.AspNetCore.Functions;

/// <summary>Sends stored bytes of an unknown type and length as a response.</summary>
internal static class StreamResponse
{
    private const int BufferBytes = 256 << 10;

    /// <summary>Sends and disposes a stream. If a later read fails, the connection is broken.</summary>
    public static async Task WriteAsync(HttpContext context, Stream content)
    {
        var ct = context.RequestAborted;
        var response = context.Response;
        var buffer = ArrayPool<byte>.Shared.Rent(BufferBytes);
        try
        {
            var count = await content.ReadAsync(buffer, ct);

            // A browser must never display the bytes as a page of this site.
            FunctionResponder.AddHeaders(context);
            response.ContentType = "application/octet-stream";
            response.Headers.CacheControl = "no-store";
            while (count > 0)
            {
                await response.Body.WriteAsync(buffer.AsMemory(0, count), ct);
                count = await content.ReadAsync(buffer, ct);
            }
        }
        catch (IOException failure) when (!response.HasStarted && response.ContentType is null)
        {
            var kind =
                failure.InnerException is IOException
                    ? StatusTable.WriteRefused
                    : StatusTable.Unavailable;
            await FunctionResponder.FailAsync(context, kind, failure.Message);
        }
        catch (IOException)
        {
            // The status has been sent, so only a broken connection shows that bytes are missing.
            context.Abort();
        }
        finally
        {
            await content.DisposeAsync();
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }
}
