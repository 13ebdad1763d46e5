using System.Buffers.Text;
using System.Globalization;
using System.Text;

namespace Waverless.Entities.Storing;

/// <summary>
/// Version number of an entity, which is the first property of its JSON. Entities of types without a
/// migration have no such property.
/// </summary>
internal static class EntityVersion
{
    /// <summary>Version of entities whose JSON has no version property.</summary>
    public const int First = 1;

    private static ReadOnlySpan<byte> Start => "{\"~version\":"u8;

    /// <summary>Returns the version of an entity.</summary>
    public static int Of(ReadOnlySpan<byte> json) =>
        json.StartsWith(Start) && Utf8Parser.TryParse(json[Start.Length..], out int version, out _)
            ? version
            : First;

    /// <summary>
    /// Removes the version from the JSON of an entity, because a type discriminator must be the first
    /// property, and a contract can reject or collect unknown properties.
    /// </summary>
    public static byte[] Remove(ReadOnlySpan<byte> json) =>
        [(byte)'{', .. json[(json.IndexOf((byte)',') + 1)..]];

    /// <summary>Returns the JSON of an entity of any version without that version.</summary>
    public static ReadOnlySpan<byte> Without(ReadOnlySpan<byte> json) =>
        Of(json) == First ? json : Remove(json);

    /// <summary>Adds the version to the JSON of an entity.</summary>
    public static byte[] Add(byte[] json, int version)
    {
        var number = Encoding.UTF8.GetBytes(version.ToString(CultureInfo.InvariantCulture));
        return [.. Start, .. number, (byte)',', .. json.AsSpan(1)];
    }
}
