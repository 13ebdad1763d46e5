using System.Buffers;
using System.Runtime.InteropServices;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Runtime.Managed.Rules;
using Waverless.Serialization;

namespace Waverless.Runtime.Managed;

/// <summary>Passes the partition key of a claim or header to the arguments with the key's name.</summary>
/// <remarks>
/// The node that receives a call rejects other values. Binding compares the values again, because an
/// earlier version can have stored or forwarded the request.
/// </remarks>
internal static class KeyCopies
{
    /// <summary>Returns the text for a parameter: the given text, or the key in place of none.</summary>
    /// <exception cref="InvocationRefusedException">The given text is another key.</exception>
    public static string? Fill(
        FunctionContext context,
        RequestPart part,
        string name,
        string? given
    )
    {
        if (SourceOf(context) is not { } source)
        {
            return given;
        }

        foreach (var one in context.Inputs?.Parameters ?? [])
        {
            if (one.IsKeyCopy && one.Part == part && one.Name == name)
            {
                return string.IsNullOrEmpty(given)
                    || (part == RequestPart.Form && source.Places[0].IsUnset(given, one.Type))
                        ? TextOf(context, source, one.Type)
                    : source.Places[0].Parse(given, isOfRequest: true).Key
                    == source.Respell(context.Call.PartitionKey!)
                        ? given
                    : throw Refuse(context, source, $"the parameter '{name}'");
            }
        }

        return given;
    }

    /// <summary>Returns the form for a model, with the key in place of a missing field.</summary>
    public static FormPayload FillForm(FunctionContext context, Func<string, Type?> typeOf)
    {
        var form = context.Form;
        return
            SourceOf(context) is { } source
            && form.ValuesOf(source.Name)
                .All(field => source.Places[0].IsUnset(field, typeOf(source.Name)))
            ? form with
            {
                Fields =
                [
                    .. form.Fields.Where(one =>
                        !one.Key.Equals(source.Name, StringComparison.OrdinalIgnoreCase)
                    ),
                    new(source.Name, [TextOf(context, source, source.Places[0].Type)]),
                ],
            }
            : form;
    }

    /// <summary>Returns the payload in UTF-8, with the key in place of a missing value.</summary>
    /// <exception cref="InvocationRefusedException">The payload contains another key.</exception>
    public static ReadOnlySequence<byte> FillJson(FunctionContext context, JsonTypeInfo type) =>
        FillJson(context, type, WebPayload.Utf8Of(context));

    /// <summary>Returns the input of a workflow, with the key in place of a missing member.</summary>
    public static ReadOnlyMemory<byte> FillInput(
        FunctionContext context,
        JsonTypeInfo type,
        ReadOnlyMemory<byte> input
    ) =>
        context.Call is { PartitionKey: { } key, Function.PartitionBy.Member: { } member }
        && member.ReadCopy(default, input.Span) is { Key: null } given
        && !given.Contradicts(key)
            ? FillJson(context, type, new(input)).First
            : input;

    private static ReadOnlySequence<byte> FillJson(
        FunctionContext context,
        JsonTypeInfo type,
        ReadOnlySequence<byte> bytes
    )
    {
        var place = SourceOf(context) is { Copies: [.., { Part: KeyInputPart.Payload } copy] }
            ? copy
            : FindMissingMember(context, bytes);
        if (place is null || context.Call.Function.PartitionBy is not { } source)
        {
            return bytes;
        }

        if (place.Path.IsEmpty)
        {
            return WebPayload.IsAbsent(context) && PartitionKeyPlace.Supports(type.Type)
                ? new(JsonOf(context, source, type))
                : bytes;
        }

        var whole = bytes.IsSingleSegment ? bytes.First : bytes.ToArray();
        using var document = Parse(whole, type.Options);
        if (document is null)
        {
            return bytes;
        }

        var given = place.ReadCopy(default, whole.Span);
        var own = source.Respell(context.Call.PartitionKey!);
        if (given.Contradicts(own))
        {
            throw Refuse(context, source, place.ToString());
        }

        var into = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(into))
        {
            new MemberWriter(
                writer,
                place,
                given.Key != own ? member => JsonOf(context, source, member) : null
            ).Write(document.RootElement, type, 0);
        }

        into.Write(whole.Span.EndsWith(ScriptMarks.Computed) ? ScriptMarks.Computed : []);
        return new(into.WrittenMemory);
    }

    /// <summary>Returns the key's member if a message or call lacks it, and has its sender's key.</summary>
    private static PartitionKeyPlace? FindMissingMember(
        FunctionContext context,
        ReadOnlySequence<byte> json
    ) =>
        CallConvention.FindKeyMember(context.Call) is { } member
        && !WebPayload.IsRequest(context)
        && member.Read(default, json.IsSingleSegment ? json.FirstSpan : json.ToArray()) == default
            ? member
            : null;

    /// <summary>Returns null for invalid JSON, which the deserializer reports with its position.</summary>
    private static JsonDocument? Parse(ReadOnlyMemory<byte> json, JsonSerializerOptions options)
    {
        try
        {
            return JsonDocument.Parse(
                json.Span.StartsWith("\uFEFF"u8) ? json[3..] : json,
                new()
                {
                    AllowTrailingCommas = options.AllowTrailingCommas,
                    CommentHandling = options.ReadCommentHandling,
                    MaxDepth = options.MaxDepth,
                }
            );
        }
        catch (JsonException)
        {
            return null;
        }
    }

    /// <summary>Returns the declared key if its exclusive place has supplied it, or else null.</summary>
    private static PartitionKeySource? SourceOf(FunctionContext context) =>
        context.Call is { PartitionKey: { } key, Function.PartitionBy: { HasCopies: true } source }
        && (
            source.IsAssigned
            || WebPayload.IsRequest(context)
            || Read(context, source.Places[0]).Key == key
        )
            ? source
            : null;

    private static FoundKey Read(FunctionContext context, PartitionKeyPlace place) =>
        place.Read(new(context.Values, context.Query, IsRequest: true), default);

    // An id parses the text of the request, which can differ from the text of its value.
    private static string TextOf(FunctionContext context, PartitionKeySource source, Type type) =>
        (
            TypedId.Of(type) is null
                ? null
                : Read(
                    context,
                    source.Places[0] with
                    {
                        Type = typeof(string),
                        AppKeyType = null,
                    }
                ).Text
        ) ?? context.PartitionKey!;

    private static byte[] JsonOf(
        FunctionContext context,
        PartitionKeySource source,
        JsonTypeInfo contract
    )
    {
        var type = Nullable.GetUnderlyingType(contract.Type) ?? contract.Type;
        var text = TextOf(context, source, type);
        try
        {
            var value =
                TypedId.Of(type) is { } id ? id.FromRequest(text) ?? throw new FormatException()
                : type.IsEnum ? Enum.Parse(type, text, ignoreCase: true)
                : TypedId.ParseValue(text, type);
            return JsonSerializer.SerializeToUtf8Bytes(value, contract);
        }
        catch (Exception e)
            when (e
                    is FormatException
                        or OverflowException
                        or ArgumentException
                        or InvalidCastException
            )
        {
            throw new InvocationRefusedException(
                InvocationStatus.BadPayload,
                source.Describe(
                    context.Address,
                    $"is not valid; expected a value of type {type.Name}"
                )
            );
        }
    }

    private static InvocationRefusedException Refuse(
        FunctionContext context,
        PartitionKeySource source,
        string place
    ) =>
        new(
            InvocationStatus.BadPayload,
            source.Describe(context.Address, source.Mismatch(place).Error)
        );

    /// <summary>Copies JSON, and writes the key's member under the name that the contract reads.</summary>
    /// <param name="writer">Receives the copy.</param>
    /// <param name="place">The member.</param>
    /// <param name="key">Serializes the key. Null if the JSON contains the key.</param>
    private sealed class MemberWriter(
        Utf8JsonWriter writer,
        PartitionKeyPlace place,
        Func<JsonTypeInfo, byte[]>? key
    )
    {
        public void Write(JsonElement value, JsonTypeInfo type, int depth)
        {
            bool IsOnPath(string name) =>
                place.Path[depth].Contains(name, StringComparer.OrdinalIgnoreCase);
            if (depth == place.Path.Length && key is not null)
            {
                writer.WriteRawValue(key(type));
                return;
            }

            if (
                depth == place.Path.Length
                || value.ValueKind != JsonValueKind.Object
                || type.Properties.FirstOrDefault(one => IsOnPath(one.Name)) is not { } member
            )
            {
                Copy(value);
                return;
            }

            JsonElement? inner = null;
            writer.WriteStartObject();
            foreach (var one in value.EnumerateObject())
            {
                if (IsOnPath(one.Name))
                {
                    inner = one.Value;
                    continue;
                }

                writer.WritePropertyName(one.Name);
                Copy(one.Value);
            }

            if (inner is not null || depth == place.Path.Length - 1)
            {
                writer.WritePropertyName(member.Name);
                Write(inner ?? default, type.Options.GetTypeInfo(member.PropertyType), depth + 1);
            }

            writer.WriteEndObject();
        }

        private void Copy(JsonElement value) =>
            writer.WriteRawValue(JsonMarshal.GetRawUtf8Value(value), skipInputValidation: true);
    }
}
