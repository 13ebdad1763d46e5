namespace Waverless.Runtime.Managed;

/// <summary>Takes generic types apart.</summary>
internal static class GenericTypes
{
    /// <summary>
    /// Returns the type argument of a generic type. Null if the type has another definition.
    /// </summary>
    public static Type? ArgumentOf(Type? type, Type definition) =>
        type is { IsGenericType: true } && type.GetGenericTypeDefinition() == definition
            ? type.GenericTypeArguments[0]
            : null;
}
