using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Waverless.Runtime.Managed;

/// <summary>
/// The JSON options of the host's HTTP endpoints. They apply to the payloads and responses of HTTP
/// requests, but not to stored values or to calls between functions.
/// </summary>
internal sealed class HostJson
{
    private readonly ConditionalWeakTable<JsonSerializerOptions, JsonSerializerOptions> _extended =
    [];

    /// <summary>Read-only options. Null if the host has not configured any.</summary>
    public JsonSerializerOptions? Options { get; set; }

    /// <summary>Returns the contract of a type under the host's options, if the host has any.</summary>
    /// <param name="declared">Supplies the metadata of a type that a native host lacks.</param>
    public JsonTypeInfo ContractOf(JsonTypeInfo declared)
    {
        if (Options is not { } host || declared.Options == host)
        {
            return declared;
        }

        return
            host.TryGetTypeInfo(declared.Type, out var own)
            || OptionsFor(declared.Options).TryGetTypeInfo(declared.Type, out own)
            ? own
            : declared;
    }

    /// <summary>Returns the host's options, with the metadata of a function's JSON context.</summary>
    public JsonSerializerOptions OptionsFor(JsonSerializerOptions declared) =>
        Options is { } host ? _extended.GetOrAdd(declared, Extend, host) : declared;

    private static JsonSerializerOptions Extend(
        JsonSerializerOptions declared,
        JsonSerializerOptions host
    )
    {
        var options = new JsonSerializerOptions(host)
        {
            TypeInfoResolver = JsonTypeInfoResolver.Combine(
                host.TypeInfoResolver,
                declared.TypeInfoResolver
            ),
        };
        options.MakeReadOnly();
        return options;
    }
}
