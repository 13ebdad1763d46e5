using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Waverless.Serialization;

/// <summary>Finds values whose JSON cannot be read as their own type. Thread-safe.</summary>
internal static class Readability
{
    private static readonly ConditionalWeakTable<JsonTypeInfo, StrongBox<bool>> Certain = [];

    /// <summary>Returns whether every value of a type can be read, so that none is tried.</summary>
    public static bool IsCertain(JsonTypeInfo type) =>
        Certain.GetValue(type, static one => new(AreReadable(JsonCodec.Of(one).Contract))).Value;

    /// <summary>Describes why JSON cannot be read as the type that it was written from. Else null.</summary>
    public static string? FindError(JsonTypeInfo type, ReadOnlySpan<byte> json) =>
        IsCertain(type) ? null : Read(type, json, out _);

    /// <summary>Reads the copy of a value. Returns the error, or null.</summary>
    public static string? Read(JsonTypeInfo type, ReadOnlySpan<byte> json, out object? copy)
    {
        try
        {
            copy = JsonCodec.Of(type).Read<object>(json);
            return null;
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            copy = null;
            return "its JSON cannot be read back. Use a type that System.Text.Json can create, or add a "
                + $"converter. {failure.Message}";
        }
    }

    private static bool AreReadable(JsonTypeInfo root)
    {
        try
        {
            return WholeContract.PartsOf(root).Prepend(root).All(IsReadable);
        }
        catch (Exception failure) when (JsonCodec.IsUnsupported(failure))
        {
            // Only a read shows whether a value has the part without a valid contract.
            return false;
        }
    }

    private static bool IsReadable(JsonTypeInfo part) =>
        part.Kind switch
        {
            JsonTypeInfoKind.Object => Nullable.GetUnderlyingType(part.Type) is not null
                || (
                    WholeContract.CanBeCreated(part)
                    && part.Properties.All(one => one.CustomConverter is null)
                ),
            JsonTypeInfoKind.None => part.Converter.GetType().Assembly
                == typeof(JsonSerializer).Assembly,
            _ => part.Type.IsArray
                || part.Type
                    is {
                        Namespace: "System.Collections.Generic" or "System.Collections.Immutable",
                        IsNested: false,
                        Name: not "IReadOnlySet`1"
                    },
        };
}
