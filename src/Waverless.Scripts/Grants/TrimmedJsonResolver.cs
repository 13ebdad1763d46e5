using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Waverless.Runtime.Managed;

namespace Waverless.Scripts.Grants;

/// <summary>
/// Resolves the types that the JSON contexts of a trimmed host lack. Refuses objects, because trimming can
/// remove their members unnoticed.
/// </summary>
[RequiresUnreferencedCode(GrantBinder.ReflectionWarning)]
[RequiresDynamicCode(GrantBinder.ReflectionWarning)]
internal sealed class TrimmedJsonResolver : DefaultJsonTypeInfoResolver
{
    public override JsonTypeInfo GetTypeInfo(Type type, JsonSerializerOptions options)
    {
        JsonTypeInfo contract;
        try
        {
            contract = base.GetTypeInfo(type, options);
        }
        catch (NotSupportedException missingCode)
        {
            throw Refusal(type, missingCode);
        }

        return contract.Kind == JsonTypeInfoKind.Object ? throw Refusal(type, null) : contract;
    }

    private static NotSupportedException Refusal(Type type, Exception? cause) =>
        new(
            $"This host serializes JSON without reflection. Add {TypeText.Of(type)} to a "
                + "JsonSerializerContext, and register the context with ConfigureHttpJsonOptions.",
            cause
        );
}
