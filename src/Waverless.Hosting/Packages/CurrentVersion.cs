using System.Buffers;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Waverless.Hosting.Packages;

/// <summary>
/// Content of the file that records which uploaded version of an app is current and which versions
/// are kept.
/// </summary>
/// <param name="Hash">
/// Content hash of the current version, which is also the name of its zip file.
/// </param>
/// <param name="ReplacedHash">
/// Content hash of the host's built-in app version that the upload replaced. Null if there was none.
/// </param>
internal sealed record CurrentVersion(string? Hash, string? ReplacedHash)
{
    private const int HashLength = 64;

    private static readonly SearchValues<char> HashDigits = SearchValues.Create("0123456789abcdef");

    /// <summary>
    /// The stored versions of the app, most recently deployed first. Null if the file was written by
    /// an older release of Waverless that stored only the current version.
    /// </summary>
    public IReadOnlyList<UploadedVersion>? Versions { get; init; }

    /// <summary>Whether the upload replaces any version of the host, as it did in its cluster.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsDetached { get; init; }

    /// <summary>The stored versions of the app, without entries whose hash is invalid.</summary>
    [JsonIgnore]
    public IReadOnlyList<UploadedVersion> Kept =>
        [.. (Versions ?? [new UploadedVersion(Hash, null)]).Where(version => IsHash(version.Hash))];

    public byte[] ToJson() =>
        JsonSerializer.SerializeToUtf8Bytes(this, CurrentVersionJson.Default.CurrentVersion);

    /// <summary>Parses the file's content. Returns null if it is invalid.</summary>
    public static CurrentVersion? TryParse(ReadOnlySpan<byte> json)
    {
        try
        {
            var current = JsonSerializer.Deserialize(
                json,
                CurrentVersionJson.Default.CurrentVersion
            );
            return IsHash(current?.Hash) ? current : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    /// <summary>
    /// Returns whether a string is a valid hash. The check is required because the hash becomes
    /// part of a path.
    /// </summary>
    private static bool IsHash(string? text) =>
        text is { Length: HashLength } && !text.AsSpan().ContainsAnyExcept(HashDigits);
}

/// <summary>An uploaded version of an app.</summary>
/// <param name="Hash">Content hash of the version.</param>
/// <param name="DeployedMs">
/// Time of the last deployment in Unix milliseconds. Null if unknown.
/// </param>
internal sealed record UploadedVersion(string? Hash, long? DeployedMs);

[JsonSerializable(typeof(CurrentVersion))]
internal sealed partial class CurrentVersionJson : JsonSerializerContext;
