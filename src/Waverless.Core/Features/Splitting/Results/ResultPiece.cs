using Waverless.Binary;

namespace Waverless.Splitting;

/// <summary>The response of one task of a run's last function.</summary>
/// <param name="Bytes">Size of the response.</param>
/// <param name="Fingerprint">Distinguishes the response from a later value of its key. 0 if empty.</param>
internal sealed record ResultPiece(long Bytes, ulong Fingerprint)
{
    /// <summary>Returns the fingerprint of a plain value, or of the id of a blob.</summary>
    public static ulong FingerprintOf(ReadOnlySpan<byte> bytes) =>
        bytes.IsEmpty ? 0 : FrozenHash.Of(bytes) | 1;
}

/// <summary>The responses that a run without a declared output keeps for its retention.</summary>
/// <param name="Keeper">The id whose slots contain the responses.</param>
/// <param name="FirstSlot">The first of these slots.</param>
/// <param name="Slots">Number of these slots.</param>
internal sealed record KeptResult(RunId Keeper, int FirstSlot, int Slots);
