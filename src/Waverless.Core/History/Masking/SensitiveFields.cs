using System.Buffers;
using System.Collections.Frozen;
using System.Collections.Immutable;

namespace Waverless.History;

/// <summary>
/// Names of the fields whose values must not appear in the history, logs or error messages. Matching
/// ignores case, underscores and hyphens, so that a name matches under every JSON naming policy.
/// </summary>
internal sealed class SensitiveFields
{
    /// <summary>Text that replaces a sensitive value.</summary>
    public const string Mask = "***";

    /// <summary>Maximum number of sensitive field names in a manifest.</summary>
    public const int NamesMax = 64;

    private readonly FrozenSet<string> _names;

    private SensitiveFields(IEnumerable<string> names) =>
        _names = names.Select(Normalized).ToFrozenSet(StringComparer.Ordinal);

    /// <summary>
    /// Creates the set of sensitive fields from their names. Returns null if there are no names.
    /// </summary>
    public static SensitiveFields? Of(ImmutableArray<string> names) =>
        names.IsDefaultOrEmpty ? null : new SensitiveFields(names);

    /// <summary>Returns whether the values of a field are sensitive.</summary>
    public bool Contains(string name) => _names.Contains(Normalized(name));

    /// <summary>Returns a payload without sensitive values.</summary>
    /// <param name="bytes">The payload.</param>
    /// <param name="contentType">Media type of the payload. Null if unknown.</param>
    /// <param name="found">Receives the sensitive values.</param>
    public MaskedPayload Apply(
        ReadOnlySequence<byte> bytes,
        string? contentType,
        ICollection<string> found
    ) =>
        bytes.IsEmpty ? new MaskedPayload(default, IsComplete: true)
        : contentType?.Contains("x-www-form-urlencoded", StringComparison.OrdinalIgnoreCase) == true
            ? QueryMask.Apply(this, bytes, found)
        : JsonMask.Apply(this, bytes, found);

    private static string Normalized(string name) =>
        string.Concat(name.Where(static c => c is not ('_' or '-'))).ToLowerInvariant();
}

/// <summary>A payload without its sensitive values.</summary>
/// <param name="Bytes">
/// The payload. Empty if its format is unknown, because sensitive values cannot be found in that
/// case.
/// </param>
/// <param name="IsComplete">True if no part of the payload was removed or replaced.</param>
internal readonly record struct MaskedPayload(ReadOnlyMemory<byte> Bytes, bool IsComplete);
