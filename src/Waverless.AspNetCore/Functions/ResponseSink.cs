using Microsoft.AspNetCore.Http;
using Waverless.AspNetCore.Endpoints;
using Waverless.AspNetCore.Outputs;
using Waverless.Invocations;

namespace Waverless.AspNetCore.Functions;

/// <summary>Writes the parts of a streamed response to the caller.</summary>
internal sealed class ResponseSink(HttpContext context, OwnRoute route) : IResponseSink
{
    // Cached, because a function can run again after its request has ended.
    private bool? _isNeeded;

    // The type of an IResult is known only after the function has run, but clients ask for events.
    public bool IsNeeded => _isNeeded ??= route.Streams || MediaType.AcceptsEvents(context.Request);

    public bool HasStarted { get; private set; }

    public async ValueTask WriteAsync(
        string? contentType,
        ResponseHead? head,
        ReadOnlyMemory<byte> part,
        CancellationToken ct
    )
    {
        var response = context.Response;
        if (!HasStarted)
        {
            HasStarted = true;
            if (head is not null)
            {
                FunctionResponder.Apply(head, response);
            }

            response.ContentType = MediaType.Of(contentType, []);
            if (contentType == MediaType.Events)
            {
                response.Headers.CacheControl = "no-cache,no-store";
                response.Headers.ContentEncoding = "identity";
                LiveResponse.PrepareFunctionEvents(context);
            }
            else if (route.Streams && MediaType.IsJson(contentType, []))
            {
                // Only for sequences: a proxy's buffer keeps a slow download from holding its function.
                LiveResponse.DisableBuffering(context);
            }

            FunctionResponder.AddHeaders(context);
        }

        await response.Body.WriteAsync(part, ct);
        await response.Body.FlushAsync(ct);
    }
}
