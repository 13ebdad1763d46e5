namespace Waverless.Generators.Models;

/// <summary>An argument in the generated call of a method.</summary>
/// <param name="Type">Type of the parameter, as C# code.</param>
/// <param name="Value">
/// Expression for the value. The variable <c>context</c> is the function context.
/// </param>
/// <param name="IsAwaited">Whether the expression contains <c>await</c>.</param>
internal sealed record Argument(string Type, string Value, bool IsAwaited = false)
{
    /// <summary>Value of <see cref="Source"/> for the payload.</summary>
    public const string Payload = "Payload";

    /// <summary>Value of <see cref="Source"/> for a form or other input that clients cannot send.</summary>
    public const string Form = "Form";

    /// <summary>
    /// Arguments for the members of a parameter with <c>[AsParameters]</c>. Otherwise empty.
    /// </summary>
    public EquatableArray<Argument> Members { get; init; } = new([]);

    /// <summary>
    /// How a generated client sends the value. Either <see cref="Payload"/> or a C# fragment that
    /// adds a header or query parameter. Null if clients do not send the value.
    /// </summary>
    public string? Source { get; init; }

    /// <summary>Whether the parameter has validation attributes.</summary>
    public bool IsValidated { get; init; }
}
