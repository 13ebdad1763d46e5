namespace Waverless.Generators.Models;

/// <summary>A type that is serialized as JSON.</summary>
/// <param name="Name">Full name of the type, as C# code.</param>
/// <param name="Source">Expression for the JSON context or the options that describe the type.</param>
internal sealed record JsonType(string Name, string Source);
