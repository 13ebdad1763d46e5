namespace Waverless.Transport.Protocol;

/// <summary>
/// Range of supported versions of the protocol between nodes (docs/internals/transport.md).
/// </summary>
internal readonly record struct ProtocolVersion(uint Min, uint Max)
{
    /// <summary>Versions that this build supports.</summary>
    public static ProtocolVersion Supported { get; } = new(1, 1);

    /// <summary>
    /// Returns the highest version that both nodes support. Null if there is none.
    /// </summary>
    public uint? Negotiate(ProtocolVersion other)
    {
        var version = Math.Min(Max, other.Max);
        return version >= Math.Max(Min, other.Min) && version > 0 ? version : null;
    }

    public override string ToString() => Min == Max ? $"{Min}" : $"{Min} to {Max}";
}
