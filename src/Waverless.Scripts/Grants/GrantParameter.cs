using System.ComponentModel.DataAnnotations;
using System.Text.Json.Serialization.Metadata;

namespace Waverless.Scripts.Grants;

/// <summary>A parameter of a grant that the script supplies.</summary>
internal sealed record GrantParameter(
    int Position,
    string Name,
    JsonTypeInfo Contract,
    JsonShape Shape
)
{
    public bool IsOptional { get; init; }

    /// <summary>Whether the parameter takes all remaining arguments.</summary>
    public bool IsRest { get; init; }

    public bool IsSensitive { get; init; }

    public object? Default { get; init; }

    public ValidationAttribute[] Rules { get; init; } = [];
}
