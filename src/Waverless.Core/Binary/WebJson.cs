using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Waverless.Binary;

/// <summary>Default JSON settings of .NET code: the web defaults of System.Text.Json.</summary>
internal static class WebJson
{
    public const string MediaType = "application/json";

    public const string ReflectionWarning = "JSON by reflection; pass a JsonTypeInfo<T> instead.";

    /// <summary>Returns the JSON metadata of a type.</summary>
    /// <exception cref="NotSupportedException">The type cannot be serialized as JSON.</exception>
    /// <exception cref="InvalidOperationException">
    /// The type has conflicting JSON attributes.
    /// </exception>
    [RequiresUnreferencedCode("JSON by reflection.")]
    [RequiresDynamicCode("JSON by reflection.")]
    public static JsonTypeInfo<T> TypeOf<T>() =>
        (JsonTypeInfo<T>)JsonSerializerOptions.Web.GetTypeInfo(typeof(T));
}
