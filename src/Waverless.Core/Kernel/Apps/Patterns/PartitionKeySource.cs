using System.Buffers;
using System.Collections.Immutable;
using System.Text;
using Waverless.Events;
using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.Apps;

/// <summary>The value from which a .NET function takes its partition key.</summary>
/// <param name="name">Name of the value, or path of a payload member.</param>
internal sealed class PartitionKeySource(string name)
{
    public string Name { get; } = name;

    /// <summary>Name of the placeholders that contain the key.</summary>
    public string Placeholder { get; } = name[(name.LastIndexOf('.') + 1)..];

    /// <summary>The whole declaration, for the hash of the app's version.</summary>
    public string Declaration { get; init; } = name;

    /// <summary>The function's key triggers whose pattern names the key.</summary>
    public ImmutableArray<PartitionRule> Triggers { get; init; } = [];

    /// <summary>
    /// Parts of the input that can contain the key, in order of precedence. Set when the function's
    /// parameters are bound, before the app is deployed.
    /// </summary>
    public ImmutableArray<PartitionKeyPlace> Places { get; set; } =
    [PartitionKeyPlace.OfMember(name)];

    /// <inheritdoc cref="AppManifest.KeyType"/>
    public Type? AppKeyType { get; set; }

    /// <summary>Whether the key comes from the context, so that every place only has a copy.</summary>
    public bool IsAssigned { get; set; }

    /// <summary>The values that receive the key of an exclusive place, and must not differ from it.</summary>
    public ImmutableArray<PartitionKeyPlace> Copies { get; set; } = [];

    /// <summary>Whether the copy in the payload is bound. A simple parameter ignores it.</summary>
    public bool BindsPayload { get; set; } = true;

    /// <summary>Whether the arguments with the key's name receive the key, including form fields.</summary>
    public bool HasCopies { get; set; }

    /// <summary>A source that finds the key in the spelling of the input.</summary>
    public PartitionKeySource Verbatim =>
        field ??= new(Name) { Places = [.. Places.Select(one => one with { AppKeyType = null })] };

    /// <summary>The payload member that contains the key. Null if there is none.</summary>
    public PartitionKeyPlace? Member =>
        Places is [.., { Path.IsEmpty: false, IsComputed: false } last] ? last : null;

    /// <summary>Whether the key, or a copy that must agree with it, can be in the payload.</summary>
    public bool ReadsPayload => Places.Concat(Copies).Any(one => one.Part == KeyInputPart.Payload);

    /// <summary>Returns the key in a payload, in normal form. Null if the payload has none.</summary>
    public string? InPayload(ReadOnlySpan<byte> payload) => Find(default, payload).Key;

    /// <summary>Returns the key in an event, in normal form. Null if the event has none.</summary>
    public string? InEvent(EventRecord record) =>
        IsAssigned && record is { PartitionKey: { } tenant, Context.Baggage.Tenant: not null }
            ? tenant
            : Find(record).Key;

    /// <summary>Searches a key change, a stored request, or the payload of another event.</summary>
    public FoundKey Find(EventRecord record)
    {
        if (record.Kind.IsKeyChange())
        {
            return new(InKey(record.LocalKey.Span));
        }

        var input = new KeyInput(null, null, (record.Flags & EventFlags.Request) != 0);
        var rest = record.Payload;
        if (
            (record.Flags & EventFlags.Values) != 0
            && rest.Span.IndexOf((byte)'\n') is >= 0 and var end
        )
        {
            input = input with
            {
                Values = RequestValuesJson.Read(new ReadOnlySequence<byte>(rest[..end])),
            };
            rest = rest[(end + 1)..];
        }

        if ((record.Flags & EventFlags.Query) == 0)
        {
            return Find(input, rest.Span);
        }

        var length = rest.Span.IndexOf((byte)'\n');
        var query = Encoding.UTF8.GetString(length < 0 ? rest.Span : rest.Span[..length]);
        return Find(
            input with
            {
                Query = query,
                IsQueryPayload = length < 0,
            },
            rest.Span[(length + 1)..]
        );
    }

    /// <summary>Searches the input of a call.</summary>
    public FoundKey Find(in KeyInput input, ReadOnlySpan<byte> payload)
    {
        foreach (var place in Places)
        {
            var found = place.Read(input, payload);

            // A caller must not replace a missing claim or header with a value of its own choice.
            var isFinal =
                place.IsExclusive
                && (
                    input.IsRequest
                    || (place.Part == KeyInputPart.Claim && input.Values?.User is not null)
                );
            if (found != default || isFinal)
            {
                return found;
            }
        }

        return default;
    }

    /// <summary>Converts a key that a caller has given, using the type of the declared key.</summary>
    public FoundKey Parse(string key) =>
        Places is [var first, ..]
            ? first.Parse(key, isOfRequest: false)
            : PartitionKeyPlace
                .OfMember(Name)
                .Parse(PartitionKeyPlace.Respell(key, AppKeyType), isOfRequest: false);

    /// <summary>Returns the standard spelling of a key that was stored while it had no type.</summary>
    public string Respell(string key) => Respell(key, AppKeyType);

    /// <inheritdoc cref="Respell(string)"/>
    public static string Respell(string key, Type? type) =>
        type is not null && !PartitionKeyText.IsTruncated(key)
            ? PartitionKeyText.Encode(
                PartitionKeyPlace.Respell(PartitionKeyText.Display(key), type)
            )
            : key;

    /// <summary>Searches the input of a new call, and compares the key with its copies.</summary>
    public FoundKey FindChecked(in KeyInput input, ReadOnlySpan<byte> payload) =>
        !Copies.IsEmpty && Places[0].Read(input, payload) is { Key: not null } key
            ? Compare(key, input, payload)
            : Find(input, payload);

    /// <summary>Returns a key, or an error if the input has a copy that differs.</summary>
    public FoundKey Compare(FoundKey key, in KeyInput input, ReadOnlySpan<byte> payload)
    {
        var isGiven = false;
        foreach (var place in Copies)
        {
            if (
                place.Part == KeyInputPart.Payload
                && place.Path.IsEmpty
                && (isGiven || !BindsPayload)
            )
            {
                continue;
            }

            var copy = place.Read(input, payload);
            if (copy.NeedsPayload || copy == PartitionKeyPlace.NotJson)
            {
                return copy;
            }

            if (copy.Contradicts(key.Key))
            {
                return Mismatch(place.ToString());
            }

            isGiven |= copy.Key is not null && !place.IsExclusive;
        }

        return key;
    }

    /// <summary>Returns the error for a value that contradicts the key of the exclusive place.</summary>
    public FoundKey Mismatch(string place) =>
        new(
            Error: $"comes from {(IsAssigned ? "the caller" : Places[0])}, but {place} differs; "
                + "expected the same value once, or none"
        )
        {
            IsDenied = IsAssigned || Places[0].Part == KeyInputPart.Claim,
        };

    /// <summary>Returns the message for a <see cref="FoundKey.Error"/>.</summary>
    public string Describe(FunctionAddress function, string? error) =>
        $"The partition key '{Name}' of '{function}' {error}.";

    /// <summary>Returns the key in a trigger's data key. Null if no placeholder names the key.</summary>
    public string? InKey(ReadOnlySpan<byte> key)
    {
        var isForeign = QualifiedKey.TrySplit(key, out var app, out var rest) && !app.IsEmpty;
        var own = isForeign ? rest : key;
        foreach (var (pattern, placeholder) in Triggers)
        {
            if (
                (pattern.App is null ? !isForeign : Ascii.Equals(app, pattern.App))
                && pattern.TryCapture(own, placeholder, out var value)
            )
            {
                return Encoding.UTF8.GetString(own[value]);
            }
        }

        return null;
    }
}

/// <summary>The input of an invocation, apart from its payload.</summary>
/// <param name="Values">Route values, headers and user. Null if there are none.</param>
/// <param name="Query">Query string. Null if there is none.</param>
/// <param name="IsRequest">Whether the input comes from an HTTP request.</param>
internal readonly record struct KeyInput(RequestValues? Values, string? Query, bool IsRequest)
{
    /// <summary>Whether the payload is the query string.</summary>
    public bool IsQueryPayload { get; init; }

    /// <summary>Whether the payload is a stream that has not been read.</summary>
    public bool IsUnread { get; init; }
}

/// <summary>Result of a search for a partition key. The default means that there is no key.</summary>
/// <param name="Key">The key in normal form. Null if there is no valid key.</param>
/// <param name="Text">The key before it was encoded. Null if unknown.</param>
/// <param name="Error">Phrase that completes "the partition key ...". Null if there is no error.</param>
/// <param name="NeedsPayload">Whether the payload must be read first.</param>
internal readonly record struct FoundKey(
    string? Key = null,
    string? Text = null,
    string? Error = null,
    bool NeedsPayload = false
)
{
    /// <inheritdoc cref="InvocationResult.IsDenied"/>
    public bool IsDenied { get; init; }

    /// <summary>Returns whether there is a value that is neither empty nor the given key.</summary>
    public bool Contradicts(string? key) =>
        this != default && this != PartitionKeyPlace.Empty && Key != key;
}
