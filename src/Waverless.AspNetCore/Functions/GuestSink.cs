using System.Buffers;
using System.Text;
using Microsoft.AspNetCore.Http;
using Waverless.Apps;
using Waverless.AspNetCore.Outputs;
using Waverless.AspNetCore.Problems;
using Waverless.Invocations;

namespace Waverless.AspNetCore.Functions;

/// <summary>Streams the response of a guest. The response looks complete only after the commit.</summary>
internal sealed class GuestSink(
    HttpContext context,
    DeployedFunction function,
    HttpTrigger trigger,
    bool hasStreamedInput
) : IResponseSink
{
    private bool? _isNeeded;
    private string? _invalidHead;
    private long? _missingBytes;
    private byte? _lastByte;

    // Other requests run where their data is, and get a stream between the nodes only with their first part.
    public bool IsNeeded =>
        _isNeeded ??=
            trigger.Stream is not null
            || hasStreamedInput
            || function.Uses(GuestHttp.Flushes)
            || (function.IsStateless && function.Uses(GuestHttp.Handler))
            || MediaType.AcceptsEvents(context.Request);

    public bool HasStarted { get; private set; }

    public async ValueTask WriteAsync(
        string? contentType,
        ResponseHead? head,
        ReadOnlyMemory<byte> part,
        CancellationToken ct
    )
    {
        if (!HasStarted)
        {
            HasStarted = true;
            Start(contentType, head, ref part);
        }

        // Without a body, the head alone would be a complete response.
        if (_missingBytes == 0)
        {
            return;
        }

        _missingBytes -= part.Length;
        if (_missingBytes == 0)
        {
            _lastByte = part.Span[^1];
            part = part[..^1];
        }

        await context.Response.Body.WriteAsync(part, ct);
        await context.Response.Body.FlushAsync(ct);
    }

    /// <summary>Ends a response that has started.</summary>
    public Task EndAsync(in InvocationResult result)
    {
        if (_invalidHead is not null)
        {
            return FunctionResponder.FailAsync(context, StatusTable.Failed, _invalidHead);
        }

        if (!result.IsCompleted && !result.HasErrorPage)
        {
            context.Abort();
            return Task.CompletedTask;
        }

        return _lastByte is { } last
            ? context.Response.Body.WriteAsync(new[] { last }, context.RequestAborted).AsTask()
            : Task.CompletedTask;
    }

    private void Start(string? type, ResponseHead? head, ref ReadOnlyMemory<byte> part)
    {
        var response = context.Response;
        if (head is not null)
        {
            FunctionResponder.Apply(head, response);
        }

        if (trigger.IsCgi)
        {
            _invalidHead = CgiResponse.ApplyHead(context, ref part);
            type = _invalidHead is null
                ? response.ContentType
                : throw new InvalidDataException(_invalidHead);
        }

        if (function.App.Manifest.Boundary?.PagePolicy is { } policy)
        {
            response.Headers.Append(policy.Key, policy.Value);
        }

        type ??= function.Manifest.ContentType;
        if (type is not null || !function.Uses(GuestHttp.Handler))
        {
            // A part can end within a character.
            var status = Rune.DecodeLastFromUtf8(part.Span, out _, out var length);
            response.ContentType = MediaType.Of(
                type,
                status == OperationStatus.NeedMoreData ? part.Span[..^length] : part.Span
            );
        }

        if (type?.StartsWith(MediaType.Events, StringComparison.OrdinalIgnoreCase) == true)
        {
            response.Headers.TryAdd("Cache-Control", "no-cache,no-store");
            LiveResponse.PrepareFunctionEvents(context);
        }
        else if (
            response.ContentLength is null
            && (
                trigger.Stream is StreamMode.On or StreamMode.Duplex
                || function.Uses(GuestHttp.Flushes)
            )
        )
        {
            LiveResponse.DisableBuffering(context);
        }

        FunctionResponder.AddHeaders(context);
        var hasBody =
            HeaderRules.AllowsBody(response.StatusCode)
            && !HttpMethods.IsHead(context.Request.Method);
        _missingBytes = hasBody ? response.ContentLength : 0;
    }
}
