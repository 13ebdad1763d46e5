using System.Buffers;
using System.Text;
using System.Text.Json;
using Waverless.Apps;
using Waverless.Binary;
using Waverless.Events;
using Waverless.Kv;
using Waverless.Kv.Messages;

namespace Waverless.Invocations;

/// <summary>The partition key of a call to a keyed app.</summary>
/// <param name="Key">The key in normal form. Null if the call has none.</param>
/// <param name="Rejection">Result of a call without a valid key. Null if the call can run.</param>
/// <param name="NeedsPayload">Whether the key is unknown until the payload has been read.</param>
internal readonly record struct CallKey(
    string? Key,
    InvocationResult? Rejection = null,
    bool NeedsPayload = false
)
{
    /// <summary>Selects the caller's explicit key, the declared key or the inherited key.</summary>
    /// <param name="function">Function that is called.</param>
    /// <param name="request">The call.</param>
    /// <param name="inherited">Key of the calling function in the same app. Null if there is none.</param>
    public static CallKey Of(
        DeployedFunction function,
        InvocationRequest request,
        string? inherited = null
    )
    {
        var text = request.PartitionKey;
        if (text is not null && request.Hops > 0)
        {
            // The node that forwarded the call has already selected the key.
            return new(PartitionKeyText.Normalize(text));
        }

        if (function.Plan.Find<IKeyAuthority>() is { } authority)
        {
            return Assign(authority, function, request);
        }

        if (function.Manifest.PartitionBy is not { } source)
        {
            return new(
                text is not null ? function.App.Manifest.EncodeKey(text)
                : function.NeedsFirstPartition ? null
                : inherited
            );
        }

        var given = text is null ? default : source.Parse(text);
        var found = Find(source, request);
        if (found.NeedsPayload)
        {
            return new(null, NeedsPayload: true);
        }

        var key = given.Key ?? found.Key ?? inherited;
        var error =
            given.Error
            ?? found.Error
            ?? (
                key is null ? $"is missing; expected {Expected(source, request)}"
                : (found.Key ?? key) != key
                    ? $"is '{found.Text}' in the input, but the caller gave '{given.Text}'; expected one key"
                : null
            );
        return error is null
            ? new(key)
            : new(
                null,
                InvocationResult.Fail(
                    InvocationStatus.BadPayload,
                    source.Describe(function.Address, error)
                ) with
                {
                    IsDenied = found.IsDenied,
                }
            );
    }

    /// <summary>Returns the key of an invocation as its caller wrote it. Null if it has none.</summary>
    /// <exception cref="InvocationRefusedException">Only the hash of the key is known.</exception>
    public static string? TextOf(Invocation call) =>
        call.PartitionKey is not { } key
            ? null
            : Kv.KeyPart.Read(Encoding.UTF8.GetBytes(key))
                ?? FindLongText(call)
                ?? throw new InvocationRefusedException(
                    InvocationStatus.BadPayload,
                    $"The partition key of '{call.Address}' is the hash of a long string. Pass the string in "
                        + "the payload, or use EncodedPartitionKey."
                );

    /// <summary>Returns the text of a truncated key from the context or the input, or null.</summary>
    public static string? FindLongText(Invocation call)
    {
        if (
            call.CurrentBaggage[BaggageTag.LongKey] is { } text
            && PartitionKeyText.Encode(text) == call.PartitionKey
        )
        {
            return text;
        }

        var found =
            call.Function.PartitionBy is not { } source ? default
            : call.Event is { } record ? source.Find(record)
            : source.Places is [{ IsExclusive: true } own, ..]
            && own.Read(new(call.Request?.Values, call.Request?.HttpHead?.Query, true), default)
                is { Key: not null } key
                ? key
            : Find(source, call.Request ?? new(call.Address, call.Payload));
        return found.Key == call.PartitionKey ? found.Text : null;
    }

    /// <summary>Searches the input for the declared key, or compares it with an assigned key.</summary>
    public static FoundKey Find(
        PartitionKeySource source,
        InvocationRequest request,
        string? assigned = null
    )
    {
        FoundKey Search(in KeyInput input, ReadOnlySpan<byte> body) =>
            assigned is null
                ? source.FindChecked(input, body)
                : source.Compare(new(assigned), input, body);

        try
        {
            var (input, bytes) = RequestInput.Split(request);
            var found = Search(input with { IsUnread = true }, default);
            if (!found.NeedsPayload || request.Payload.Reader is not null)
            {
                return found;
            }

            var body = bytes.IsSingleSegment ? bytes.FirstSpan : bytes.ToArray();
            return
                input.IsRequest
                && Charset.Of(request.Payload.ContentType, out _) is { } other and not UTF8Encoding
                ? Search(input, Encoding.UTF8.GetBytes(other.GetString(body)))
                : Search(input, body);
        }
        catch (Exception e)
            when (e
                    is DecoderFallbackException
                        or JsonException
                        or InvalidOperationException
                        or FormatException
                        or IOException
            )
        {
            return new(Error: "cannot be read, because the payload does not match its media type");
        }
    }

    private static CallKey Assign(
        IKeyAuthority authority,
        DeployedFunction function,
        InvocationRequest request
    )
    {
        var found = authority.Assign(function, request.Context, request.PartitionKey, null);
        if (found == default && !function.NeedsFirstPartition)
        {
            return Reject(authority.Describe(function, null), isDenied: true);
        }

        if (found.Key is not null && function.Manifest.PartitionBy is { } source)
        {
            found = Find(source, request, found.Key);
        }

        return found.Error is { } error
            ? Reject(authority.Describe(function, error), found.IsDenied)
            : new(found.Key, NeedsPayload: found.NeedsPayload);

        static CallKey Reject(string reason, bool isDenied) =>
            new(
                null,
                InvocationResult.Fail(
                    isDenied ? InvocationStatus.PermissionDenied : InvocationStatus.BadPayload,
                    reason
                ) with
                {
                    IsDenied = isDenied,
                }
            );
    }

    private static string Expected(PartitionKeySource source, InvocationRequest request)
    {
        var places = source.Places.Select(place => place.ToString());
        return string.Join(
            " or ",
            request.Trigger != TriggerKind.Http ? places.Append("a partition key from the caller")
                : source.Places is [{ IsExclusive: true }, ..] ? places.Take(1)
                : places
        );
    }
}
