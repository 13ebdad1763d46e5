using System.Buffers;
using System.Collections.Frozen;
using System.Collections.Immutable;
using Waverless.Serialization;

namespace Waverless.Apps;

/// <summary>
/// Names of the fields whose values must not appear in the history, logs or error messages. Matching
/// ignores case, underscores and hyphens, so that a name matches under every JSON naming policy.
/// Immutable.
/// </summary>
internal sealed class SensitiveFields
{
    /// <summary>Text that replaces a sensitive value.</summary>
    public const string Mask = "***";

    /// <summary>Maximum number of sensitive field names in a manifest.</summary>
    public const int NamesMax = 64;

    private readonly FrozenSet<string> _declared;
    private readonly FrozenSet<string> _names;

    private SensitiveFields(IEnumerable<string> names)
    {
        _declared = names.ToFrozenSet(StringComparer.Ordinal);
        _names = _declared.Select(Normalized).ToFrozenSet(StringComparer.Ordinal);
    }

    /// <summary>Fields that hide every payload and every response.</summary>
    public static SensitiveFields All { get; } =
        new([FunctionManifest.WholePayload, FunctionManifest.WholeResponse]);

    /// <summary>Whether the whole payload is sensitive.</summary>
    public bool HidesPayload => _declared.Contains(FunctionManifest.WholePayload);

    public IEnumerable<string> Names => _declared;

    /// <summary>
    /// Creates the set of sensitive fields from their names. Returns null if there are no names.
    /// </summary>
    public static SensitiveFields? Of(ImmutableArray<string> names) =>
        names.IsDefaultOrEmpty ? null : new SensitiveFields(names);

    /// <summary>
    /// Returns the sensitive fields of a function. Null if it has none. Returns <see cref="All"/> if the
    /// function is not deployed, because its fields are then unknown.
    /// </summary>
    public static SensitiveFields? Of(CatalogSnapshot catalog, FunctionAddress function) =>
        catalog.TryFind(function.App, function.Function, out var found) ? found.Sensitive : All;

    /// <summary>Adds the fields that a .NET sender has named in the payload for a script.</summary>
    public static SensitiveFields? WithMarks(SensitiveFields? fields, ReadOnlySpan<byte> payload) =>
        Union(fields, ScriptMarks.ReadSensitive(payload));

    /// <summary>Adds names to a set. Returns the same set if it already contains the names.</summary>
    public static SensitiveFields? Union(SensitiveFields? fields, ImmutableArray<string> names)
    {
        foreach (var name in names)
        {
            if (fields?._declared.Contains(name) != true)
            {
                return new SensitiveFields(names.Concat(fields?._declared ?? []));
            }
        }

        return fields;
    }

    /// <summary>
    /// Returns whether the values of a field are sensitive. The name can be a path from a form, such as
    /// <c>cards[0].number</c>.
    /// </summary>
    public bool Contains(string name) =>
        _names.Contains(Normalized(name))
        || (
            name.AsSpan().ContainsAny('.', '[')
            && name.Split('.', '[', ']').Any(part => _names.Contains(Normalized(part)))
        );

    /// <summary>Returns a function's payload without sensitive values.</summary>
    /// <param name="bytes">The payload.</param>
    /// <param name="contentType">Media type of the payload. Null if unknown.</param>
    /// <param name="found">Receives the sensitive values.</param>
    /// <param name="bytesMax">Number of bytes after which the rest of the payload is omitted.</param>
    public MaskedPayload Apply(
        ReadOnlySequence<byte> bytes,
        string? contentType,
        ICollection<string> found,
        int bytesMax = JsonMask.BytesMax
    ) => HidesPayload && !bytes.IsEmpty ? default : ApplyNames(bytes, contentType, found, bytesMax);

    /// <summary>Returns a function's response without sensitive values.</summary>
    /// <inheritdoc cref="Apply" path="/param"/>
    public MaskedPayload ApplyToResponse(
        ReadOnlySequence<byte> bytes,
        string? contentType,
        ICollection<string> found,
        int bytesMax = JsonMask.BytesMax
    ) =>
        _declared.Contains(FunctionManifest.WholeResponse) && !bytes.IsEmpty
            ? default
            : ApplyNames(bytes, contentType, found, bytesMax);

    // The content decides before the media type, because functions accept JSON under any media type.
    // A zero byte indicates UTF-16, in which the names of a form would not be found.
    private MaskedPayload ApplyNames(
        ReadOnlySequence<byte> bytes,
        string? contentType,
        ICollection<string> found,
        int bytesMax
    ) =>
        bytes.IsEmpty ? new MaskedPayload(default, IsComplete: true)
        : contentType?.Contains("x-www-form-urlencoded", StringComparison.OrdinalIgnoreCase) == true
        && bytes.PositionOf((byte)0) is null
        && !JsonMask.MayBeJson(bytes)
            ? QueryMask.Apply(this, bytes, found, bytesMax)
        : JsonMask.Apply(this, bytes, found, bytesMax);

    /// <summary>Returns whether a fairness key can be the value of a sensitive field.</summary>
    public static bool HidesKeys(AppCatalog catalog) =>
        Array.Exists(catalog.Current.KeyedApps, HasSensitiveKey);

    private static bool HasSensitiveKey(DeployedApp deployed) =>
        deployed.Functions.Values.Any(function =>
            function is { Sensitive: { } fields, Manifest.PartitionBy: { } source }
            && (
                (fields.HidesPayload && !source.IsAssigned)
                || fields.Contains(source.Name)
                || source.Places.Any(place => fields.Contains(place.Name))
            )
        );

    private static string Normalized(string name) =>
        string.Concat(name.Where(static c => c is not ('_' or '-'))).ToLowerInvariant();
}

/// <summary>A payload without its sensitive values.</summary>
/// <param name="Bytes">
/// The payload. Empty if it is sensitive as a whole or if its format is unknown, because sensitive values
/// cannot be found in that case.
/// </param>
/// <param name="IsComplete">True if no part of the payload was removed or replaced.</param>
internal readonly record struct MaskedPayload(ReadOnlyMemory<byte> Bytes, bool IsComplete)
{
    /// <summary>The payload, or <c>***</c> if all of it was omitted.</summary>
    public ReadOnlyMemory<byte> Shown => Bytes.IsEmpty && !IsComplete ? "***"u8.ToArray() : Bytes;
}
