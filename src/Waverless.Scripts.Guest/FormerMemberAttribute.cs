namespace Waverless.Scripts;

/// <summary>Declares that stored or sent JSON can contain a member that was renamed or retired.</summary>
/// <remarks>Put the attribute on the class, struct or enum that had the member.</remarks>
/// <param name="name">The former name, as in C# or in JSON.</param>
/// <param name="current">
/// Name of the member that receives the value. Null if the member is retired, so that its value is discarded.
/// </param>
[AttributeUsage(
    AttributeTargets.Class | AttributeTargets.Struct | AttributeTargets.Enum,
    AllowMultiple = true
)]
public sealed class FormerMemberAttribute(string name, string? current = null) : Attribute
{
    /// <summary>The former name.</summary>
    public string Name { get; } = name;

    /// <summary>Name of the member that receives the value. Null if the member is retired.</summary>
    public string? Current { get; } = current;
}
