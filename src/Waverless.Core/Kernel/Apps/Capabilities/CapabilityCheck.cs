using System.Diagnostics.CodeAnalysis;

namespace Waverless.Apps;

/// <summary>The result of checking a function's access to a key.</summary>
internal readonly record struct CapabilityCheck
{
    private CapabilityCheck(string? denial) => Denial = denial;

    /// <summary>The result for allowed access.</summary>
    public static CapabilityCheck Granted => default;

    /// <summary>Error message that explains why access is denied. Null if access is allowed.</summary>
    public string? Denial { get; }

    /// <summary>Whether access is allowed.</summary>
    [MemberNotNullWhen(false, nameof(Denial))]
    public bool Allowed => Denial is null;

    public static CapabilityCheck Denied(string reason) => new(reason);
}
