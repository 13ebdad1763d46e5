using System.Collections.Immutable;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using System.Text.Unicode;
using Waverless.Invocations;
using Waverless.Serialization;

namespace Waverless.Apps;

/// <summary>A value that .NET code has serialized.</summary>
internal readonly record struct TypedValue(object? Value, JsonTypeInfo Type);

/// <summary>A version of a script. Its values have only the types that .NET callers declare.</summary>
internal interface IScriptTypes
{
    /// <summary>Whether the declared .NET type decides the JavaScript type of a number.</summary>
    bool IsTyped { get; }

    /// <inheritdoc cref="ScriptPeer.Write"/>
    ReadOnlyMemory<byte> Write(
        ReadOnlyMemory<byte> json,
        TypedValue? input,
        JsonTypeInfo? output,
        out ImmutableArray<string> names
    );
}

/// <summary>The other side of a call or message. Changes nothing unless the function is a script.</summary>
internal readonly struct ScriptPeer(DeployedFunction? function)
{
    /// <inheritdoc cref="IScriptTypes.IsTyped"/>
    public bool IsTyped => Types is { IsTyped: true };

    private IScriptTypes? Types => function?.App.Traits.Script;

    public static ScriptPeer Of(CatalogSnapshot? catalog, FunctionAddress address) =>
        address.App is not null
        && catalog?.FindScript(address.App)?.TryFind(address.Function, out var found) == true
            ? new(found)
            : default;

    /// <summary>Adds the types of numbers and the sensitive fields to the JSON of an input.</summary>
    public ReadOnlyMemory<byte> Write<T>(
        ReadOnlyMemory<byte> json,
        T value,
        JsonTypeInfo input,
        JsonTypeInfo? output = null
    ) => Types is null ? json : Apply(json, new(value, input), output);

    /// <summary>Returns a function's result as an input that names its sensitive fields.</summary>
    public ReadOnlyMemory<byte> Forward(in InvocationResult result, SensitiveFields? declared)
    {
        var body = result.Body.Span;
        if (
            Types is null
            || SensitiveFields.Union(declared, result.Head?.Sensitive ?? []) is not { } fields
            || body.IsEmpty
            || !Utf8.IsValid(body)
        )
        {
            return result.Body;
        }

        var names = fields
            .Names.Where(name => name != FunctionManifest.WholePayload)
            .Select(AsInput);
        if (JsonSyntax.IsValid(body, int.MaxValue))
        {
            return ScriptMarks.AddSensitive(body, names);
        }

        if (!names.Contains(FunctionManifest.WholePayload))
        {
            return result.Body;
        }

        // Only JSON can have marks. The script reads other text as a string anyway.
        var text = JsonEncodedText.Encode(body, JavaScriptEncoder.UnsafeRelaxedJsonEscaping);
        return ScriptMarks.AddSensitive([(byte)'"', .. text.EncodedUtf8Bytes, (byte)'"'], names);
    }

    /// <summary>Returns the name that a sensitive field of a result has in an input.</summary>
    public static string AsInput(string name) =>
        name == FunctionManifest.WholeResponse ? FunctionManifest.WholePayload : name;

    /// <summary>Declares the sensitive fields of a result on this node, for a call without JSON.</summary>
    public void Expect(JsonTypeInfo? output) => Apply(default, null, output);

    /// <summary>Prepares a result for being read as a .NET type.</summary>
    public InvocationResult Accept(in InvocationResult result) =>
        Types is { } types ? result with { IsFromTypedScript = types.IsTyped } : result;

    private ReadOnlyMemory<byte> Apply(
        ReadOnlyMemory<byte> json,
        TypedValue? input,
        JsonTypeInfo? output
    )
    {
        if (Types is { } types)
        {
            json = types.Write(json, input, output, out var names);
            if (!names.IsEmpty)
            {
                function!.AddSensitive(names);
            }
        }

        return json;
    }
}
