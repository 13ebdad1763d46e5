using System.Buffers;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Waverless.Apps;
using Waverless.Events;
using Waverless.Invocations;
using Waverless.Serialization;

namespace Waverless.Runtime.Managed;

/// <summary>
/// Finds a .NET object of which the payload parameter of one function would get no member. Thread-safe.
/// </summary>
/// <remarks>
/// Only the sender knows whether JSON is such an object, and not a document from elsewhere. A call therefore
/// throws. A message gets a flag, and fails when it is due, so that it can be replayed after a correction.
/// The texts quote no values, which can be secret.
/// </remarks>
/// <param name="address">Address of the function.</param>
/// <param name="inputs">Parameters of the function.</param>
/// <param name="input">Declared type of the payload. Null if a parameter has the type.</param>
/// <param name="textNames">Returns the names of the string parameters that are not parts of a key.</param>
internal sealed class PayloadMatch(
    FunctionAddress address,
    FunctionInputs inputs,
    JsonTypeInfo? input,
    Func<IEnumerable<string>> textNames
)
{
    private const int NamesMax = 8;

    private readonly JsonTypeInfo? _type =
        input
        ?? (
            inputs.Parameters.FirstOrDefault(one => one.IsJson) is { } body
                ? SensitiveContract.Find(inputs.Json?.Invoke(), body.Type)
                : null
        );

    private readonly bool _takesText = inputs.Parameters.Any(one =>
        one.Type == typeof(string) && IsPayload(one, inputs)
    );

    /// <summary>Compares a flagged message again, because the function can have changed.</summary>
    /// <exception cref="InvocationRefusedException">The function would get no member.</exception>
    public static void Demand(Invocation call, FunctionInputs? inputs)
    {
        if (
            call.Event is { } cause
            && (cause.Flags & (EventFlags.JsonRequest | EventFlags.Request))
                == EventFlags.JsonRequest
            && call.Payload.Bytes.FirstSpan is [(byte)'{' or (byte)'[', ..]
            && inputs?.Match().Find(null, call.Payload.Bytes.ToArray()) is { } mismatch
        )
        {
            throw new InvocationRefusedException(InvocationStatus.BadPayload, mismatch);
        }
    }

    /// <inheritdoc cref="PayloadReceiver.FindMismatch"/>
    public string? Find(in TypedValue sent, ReadOnlyMemory<byte> json)
    {
        if (
            (_type is null && !_takesText)
            || sent.Type.Type == _type?.Type
            || json.Span is not [(byte)'{' or (byte)'[', ..]
        )
        {
            return null;
        }

        var actual = sent.Type.Type == typeof(object) ? sent.Value?.GetType() : sent.Type.Type;
        var writer = JsonCodec.Of(sent.Type).Contract;
        return UnmatchedObject.ContractOf(writer, actual) is { Kind: not JsonTypeInfoKind.None } own
            ? Find(own, json)
            : null;
    }

    /// <inheritdoc cref="PayloadReceiver.FindUnreadable"/>
    public string? FindUnreadable(Type sent, ReadOnlySpan<byte> json) =>
        sent == _type?.Type && Readability.FindError(_type, json) is { } error
            ? $"A {TypeText.Of(sent)} cannot be sent to '{address}', because {error}"
            : null;

    private string? Find(JsonTypeInfo? writer, ReadOnlyMemory<byte> json)
    {
        using var document = Parse(json);
        if (document is null)
        {
            return null;
        }

        if (_takesText)
        {
            return writer?.Kind is null or JsonTypeInfoKind.Object
                ? FindWrappedText(document.RootElement)
                : null;
        }

        var reader = _type is null ? null : JsonCodec.Of(_type).ContractFor(json.Span);
        reader = reader is null ? null : UnmatchedObject.ContractOf(reader, reader.Type) ?? reader;
        if (
            reader is null
            || UnmatchedObject.Find(document.RootElement, writer, reader) is not { } found
            || (found.Path is "" && found.Sent.Exists(IsOtherParameter))
        )
        {
            return null;
        }

        var place = found.Path is "" ? "The payload" : $"'{found.Path}' in the payload";
        var name = TypeText.Of(found.Type.Type);
        return $"{place} of '{address}' has the members {List(found.Sent)}, but {name} reads only "
            + $"{List([.. found.Expected])}, so no value would arrive. Send a {name}, or an object with its "
            + "member names."
            + (found.Sent.Exists(IsItem) ? " The element names of a tuple are not sent." : "");

        static bool IsItem(string name) => FormerMember.AreAlike(name, "Item1");
    }

    /// <summary>
    /// A <c>string</c> receives any document as text. The exception is an object that only names the
    /// parameter, because this form passes a value to a route or query parameter.
    /// </summary>
    private string? FindWrappedText(JsonElement json)
    {
        if (json.ValueKind != JsonValueKind.Object || json.GetPropertyCount() != 1)
        {
            return null;
        }

        var name = json.EnumerateObject().First().Name;
        var isParameter = textNames().Any(one => FormerMember.AreAlike(one, name));
        return isParameter && !IsOtherParameter(name)
            ? $"The payload of '{address}' is an object with the member '{name}', but the string "
                + "parameter of that name would receive the whole JSON. Send the string itself. To receive "
                + "the JSON, rename the parameter."
            : null;
    }

    private static bool IsPayload(EndpointParameter parameter, FunctionInputs inputs) =>
        parameter.Part is null || (parameter.Part == RequestPart.Query && !inputs.ReadsQuery);

    private bool IsOtherParameter(string member) =>
        inputs.Parameters.Any(one =>
            !IsPayload(one, inputs) && FormerMember.AreAlike(one.Name, member)
        );

    private static string List(List<string> names) =>
        string.Join(", ", names.Take(NamesMax).Select(name => $"'{name}'"))
        + (names.Count > NamesMax ? $" and {names.Count - NamesMax} more" : "");

    /// <summary>Returns null for JSON that the deserializer reports, such as JSON that is too deep.</summary>
    private JsonDocument? Parse(ReadOnlyMemory<byte> json)
    {
        try
        {
            return JsonDocument.Parse(json, new() { MaxDepth = _type?.Options.MaxDepth ?? 0 });
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
