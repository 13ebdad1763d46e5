namespace Waverless.Generators.Models;

/// <summary>
/// A class with functions. Contains only the data that affects the generated code.
/// </summary>
/// <param name="Type">Full name of the class, as C# code.</param>
/// <param name="Namespace">Namespace of the class. Empty for the global namespace.</param>
/// <param name="Name">Name of the class, prefixed with the names of its containing classes.</param>
/// <param name="Constructor">Arguments of the constructor. Null if the class is static.</param>
/// <param name="JsonContext">Full name of the JSON context. Null if there is none.</param>
/// <param name="JsonTypes">Types that are serialized as JSON.</param>
/// <param name="Functions">Functions of the class.</param>
internal sealed record FunctionSet(
    string Type,
    string Namespace,
    string Name,
    EquatableArray<string>? Constructor,
    string? JsonContext,
    EquatableArray<JsonType> JsonTypes,
    EquatableArray<FunctionMethod> Functions
)
{
    /// <summary>Name of the generated class.</summary>
    public string GeneratedName => $"Generated{Name}";

    /// <summary>Full name of the generated class, as C# code.</summary>
    public string GeneratedType =>
        Namespace.Length == 0 ? $"global::{GeneratedName}" : $"global::{Namespace}.{GeneratedName}";

    /// <summary>Name of the generated class that creates the calls of jobs.</summary>
    public string JobsName { get; init; } = "";

    /// <summary>
    /// The sequences in which jobs search their class. Null if jobs never create the class.
    /// </summary>
    public EquatableArray<string>? JobSequences { get; init; }

    /// <summary>Calls that configure the app.</summary>
    public EquatableArray<string> AppSettings { get; init; }
}
