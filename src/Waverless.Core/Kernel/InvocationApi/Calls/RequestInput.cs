using System.Buffers;
using System.IO.Pipelines;
using System.Text;
using Waverless.Apps;
using Waverless.Events;
using Waverless.Kv;

namespace Waverless.Invocations;

/// <summary>
/// Encodes and decodes the input of functions that need the route values, headers, user or query
/// string of a request.
/// </summary>
/// <remarks>
/// If the caller does not wait for the response, the request is stored as the payload of a message.
/// The payload has up to three parts, separated by line feeds. The first part is JSON that contains
/// the route values, headers and user. The second is the query string, and the third is the body.
/// Only the body can contain line feeds.
/// </remarks>
internal static class RequestInput
{
    private const byte Separator = (byte)'\n';

    /// <summary>
    /// Media type for the arguments of a typed client's call. The class remarks describe the format.
    /// Only host code and functions can use this media type.
    /// </summary>
    private const string ArgumentsType = "application/vnd.waverless.arguments";

    /// <summary>Returns the payload for a call with headers or a query string.</summary>
    public static Payload ToPayload(
        IEnumerable<KeyValuePair<string, string>> headers,
        string query,
        in Payload payload
    )
    {
        if (payload.Reader is not null)
        {
            throw new NotSupportedException(
                "A function with additional parameters requires the payload as bytes, not as a stream."
            );
        }

        var values = RequestValuesJson.Write(new RequestValues { Headers = [.. headers] });
        byte[] all =
        [
            .. values,
            Separator,
            .. Encoding.UTF8.GetBytes(query),
            Separator,
            .. payload.Bytes.ToArray(),
        ];
        return Payload.From(all, ArgumentsType);
    }

    /// <summary>
    /// Returns the message payload for a call whose caller does not wait for the response.
    /// </summary>
    public static byte[] ToMessage(InvocationRequest request, byte[] body)
    {
        byte[] rest = request.HttpHead is { IsQueryOnly: true } head
            ? [.. Encoding.UTF8.GetBytes(head.Query), Separator, .. body]
            : body;
        return request.Values is { } values
            ? [.. RequestValuesJson.Write(values), Separator, .. rest]
            : rest;
    }

    /// <summary>
    /// Returns the query string of an invocation. Null if there is none, or if the function receives
    /// the query string as its payload.
    /// </summary>
    public static string? QueryOf(Invocation call)
    {
        if ((call.Request?.HttpHead?.Query ?? call.LoadedQuery) is { } query)
        {
            return query;
        }

        var input = WithoutValues(call);
        return EndOfQuery(call, input) is { } end
            ? Encoding.UTF8.GetString(input.Slice(0, end))
            : null;
    }

    /// <summary>
    /// Returns the route values, headers and user of an invocation. Null if there are none.
    /// </summary>
    public static RequestValues? ValuesOf(Invocation call)
    {
        var values = call.Request?.Values;
        if (EndOfValues(call) is not { } end)
        {
            return values;
        }

        var stored = RequestValuesJson.Read(call.Payload.Bytes.Slice(0, end));
        // Ignore any user identity that the call's arguments contain, so that a calling function
        // cannot impersonate a user.
        return HasArguments(call) ? stored with { User = values?.User } : values ?? stored;
    }

    /// <summary>
    /// Returns the payload of an invocation without the route values, headers, user and query string.
    /// </summary>
    public static Payload PayloadOf(Invocation call)
    {
        if (OpenStored(call) is { } stored)
        {
            return Payload.From(PipeReader.Create(stored));
        }

        var hasArguments = HasArguments(call);
        var flags = call.Event?.Flags ?? EventFlags.None;
        if (!hasArguments && (flags & (EventFlags.Query | EventFlags.Values)) == 0)
        {
            return call.Payload;
        }

        var input = WithoutValues(call);
        var body = EndOfQuery(call, input) is { } end
            ? input.Slice(input.GetPosition(1, end))
            : input;
        return Payload.From(body, hasArguments ? null : call.Payload.ContentType);
    }

    /// <summary>Returns a new stream if the payload is a blob that was not loaded. Otherwise null.</summary>
    public static Stream? OpenStored(Invocation call) =>
        call is { StoredInput: { } blob, Event.Stored.IsAttachment: false }
            ? new BlobStream(blob, leavesOpen: true)
            : null;

    /// <summary>
    /// Returns the payload of a call, or an empty payload in place of an HTTP body that the function
    /// does not take and that is still a stream.
    /// </summary>
    /// <remarks>
    /// A receipt needs the hash of the body. A node that forwards a call sends the whole body
    /// before it reads the response. In both cases, the body must be read.
    /// </remarks>
    public static Payload NeededPayloadOf(InvocationRequest request, DeployedFunction function) =>
        request
            is { Payload.Reader: not null, Trigger: TriggerKind.Http, ReceiptKey: null, Hops: 0 }
        && function.App.Traits.WithoutPayload.Contains(function.Address.Function)
            ? Payload.From(ReadOnlyMemory<byte>.Empty, request.Payload.ContentType)
            : request.Payload;

    /// <summary>
    /// Returns the part of a message that identifies the request. Claims can differ when a client
    /// repeats a request, and headers are compared by their own hash, so neither is part of it.
    /// </summary>
    public static ReadOnlySequence<byte> IdentityOf(EventFlags flags, ReadOnlyMemory<byte> payload)
    {
        if ((flags & EventFlags.Values) == 0)
        {
            return new ReadOnlySequence<byte>(payload);
        }

        var end = payload.Span.IndexOf(Separator);
        var values = RequestValuesJson.Read(new ReadOnlySequence<byte>(payload[..end]));
        var route = RequestValuesJson.Write(new RequestValues { Route = values.Route });
        return new ReadOnlySequence<byte>([.. route, .. payload.Span[end..]]);
    }

    /// <summary>Separates the input of a call that has not started from its body.</summary>
    public static (KeyInput Input, ReadOnlySequence<byte> Body) Split(InvocationRequest request)
    {
        var (bytes, type) = (request.Payload.Bytes, request.Payload.ContentType);
        var input = new KeyInput(
            request.Values,
            request.HttpHead?.Query,
            request.Trigger == TriggerKind.Http
        );
        var reader = new SequenceReader<byte>(bytes);
        if (
            type == ArgumentsType
            && !input.IsRequest
            && reader.TryReadTo(out ReadOnlySequence<byte> head, Separator)
            && reader.TryReadTo(out ReadOnlySequence<byte> query, Separator)
        )
        {
            var values = RequestValuesJson.Read(head) with { User = request.User };
            return (new(values, Encoding.UTF8.GetString(query), false), reader.UnreadSequence);
        }

        return input.Query is null && type is null && HttpHead.HasNoBody(request)
            ? (input with { Query = Encoding.UTF8.GetString(bytes), IsQueryPayload = true }, bytes)
            : (input, bytes);
    }

    /// <summary>Returns whether a typed client has passed arguments besides the payload.</summary>
    public static bool HasArguments(Invocation call) =>
        call.Payload.ContentType == ArgumentsType
        && call.Trigger is TriggerKind.Host or TriggerKind.Rpc;

    /// <summary>Returns the result of such a call for a runtime that cannot pass the arguments on.</summary>
    public static InvocationResult RejectArguments(Invocation call) =>
        InvocationResult.Fail(
            InvocationStatus.BadPayload,
            $"The call of '{call.Address}' has route values, query parameters or headers, which a typed "
                + "client can pass only to .NET functions in the host. Pass one object as the payload."
        );

    private static ReadOnlySequence<byte> WithoutValues(Invocation call)
    {
        var bytes = call.Payload.Bytes;
        return EndOfValues(call) is { } end ? bytes.Slice(bytes.GetPosition(1, end)) : bytes;
    }

    private static SequencePosition? EndOfValues(Invocation call) =>
        Has(call, EventFlags.Values) ? call.Payload.Bytes.PositionOf(Separator) : null;

    private static SequencePosition? EndOfQuery(Invocation call, in ReadOnlySequence<byte> input) =>
        Has(call, EventFlags.Query) ? input.PositionOf(Separator) : null;

    private static bool Has(Invocation call, EventFlags part) =>
        HasArguments(call) || (call.Event is { } cause && (cause.Flags & part) != 0);
}
