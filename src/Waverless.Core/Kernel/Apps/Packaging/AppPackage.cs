using System.Collections.Frozen;
using System.Collections.Immutable;
using System.Security.Cryptography;
using System.Text;
using Waverless.Apps.Packaging;

namespace Waverless.Apps;

/// <summary>The content of an app: its manifest and files. Immutable.</summary>
/// <param name="Manifest">The app's manifest.</param>
/// <param name="Files">File contents by relative path with forward slashes.</param>
/// <param name="ContentHash">
/// SHA-256 hash of the manifest and files, in lower-case hex. For the .NET functions of a host, the hash
/// also covers the version of the program.
/// </param>
public sealed record AppPackage(
    AppManifest Manifest,
    FrozenDictionary<string, ReadOnlyMemory<byte>> Files,
    string ContentHash
)
{
    /// <summary>
    /// The folder of a package that contains files for the app's functions to read.
    /// </summary>
    public const string FilesFolder = "files/";

    /// <summary>
    /// True if the package may have been accepted earlier, for example because it comes from the
    /// node's store or a configured folder.
    /// </summary>
    /// <remarks>
    /// A new package is rejected if it has settings without effect. A restored package only gets
    /// warnings for these settings, so that a previously accepted app still loads.
    /// </remarks>
    internal bool IsRestored { get; init; }

    /// <summary>Symbolic links: the relative path of each link and of its target.</summary>
    internal ImmutableSortedDictionary<string, string> Links { get; init; } =
        ImmutableSortedDictionary<string, string>.Empty;

    /// <summary>
    /// Content hash that earlier versions of Waverless computed for the same app. Null if it is
    /// equal to <see cref="ContentHash"/>.
    /// </summary>
    internal string? FormerHash { get; init; }

    /// <summary>
    /// Hash of the only version that the deployment may replace. Empty if the app must be new. Null to
    /// replace any version.
    /// </summary>
    internal string? Replaces { get; init; }

    /// <summary>
    /// The hash that nodes compare before they exchange commits and nested calls. For .NET functions,
    /// it covers only the manifest, so that hosts with different builds can work together.
    /// </summary>
    internal string ContractHash => Files.Count == 0 ? FormerHash ?? ContentHash : ContentHash;

    /// <summary>Returns a package of .NET functions whose content hash also covers their code.</summary>
    /// <param name="codeVersion">Identifies the code of the program.</param>
    internal AppPackage WithCode(string codeVersion) =>
        this with
        {
            ContentHash = Convert.ToHexStringLower(
                SHA256.HashData(Encoding.UTF8.GetBytes($"{ContentHash} {codeVersion}"))
            ),
            FormerHash = ContentHash,
        };

    /// <summary>Returns the package with <see cref="AppManifest.IsEarlierUpload"/>.</summary>
    internal AppPackage AsEarlierUpload() =>
        this with
        {
            Manifest = Manifest with { IsEarlierUpload = true },
        };

    /// <summary>Warnings about file names whose encoding had to be guessed.</summary>
    internal ImmutableArray<string> NameWarnings { get; init; } = [];

    /// <summary>Warnings about settings that were accepted although they have no effect.</summary>
    internal ImmutableArray<string> SettingWarnings { get; init; } = [];

    /// <summary>All warnings to log when the package is deployed.</summary>
    internal ImmutableArray<string> Warnings => [.. NameWarnings, .. SettingWarnings];

    /// <summary>The kind of the app's code.</summary>
    public ArtifactKind Artifact => PackageContent.ArtifactOf(Files.ContainsKey);

    /// <summary>
    /// Path of the app's code in <see cref="Files"/>. Null if the package contains no code for a
    /// built-in runtime.
    /// </summary>
    public string? ArtifactPath => PackageContent.PathOf(Artifact);

    /// <summary>
    /// Creates a package from a manifest and files, and computes its content hash.
    /// </summary>
    /// <param name="manifest">The app's manifest.</param>
    /// <param name="files">
    /// File contents by relative path. Null if the functions are .NET delegates. The contents are
    /// not copied.
    /// </param>
    /// <exception cref="PackageException">The files contain more than one artifact.</exception>
    public static AppPackage Create(
        AppManifest manifest,
        IEnumerable<KeyValuePair<string, ReadOnlyMemory<byte>>>? files = null
    ) => Create(manifest, files, links: []);

    /// <summary>Creates a package that contains symbolic links.</summary>
    internal static AppPackage Create(
        AppManifest manifest,
        IEnumerable<KeyValuePair<string, ReadOnlyMemory<byte>>>? files,
        IEnumerable<KeyValuePair<string, string>> links
    )
    {
        ArgumentNullException.ThrowIfNull(manifest);
        var content = (files ?? []).ToFrozenDictionary(StringComparer.Ordinal);
        var sorted = links.ToImmutableSortedDictionary(StringComparer.Ordinal);
        PackageContent.ThrowIfAmbiguous(manifest.Name, content.ContainsKey);
        return new AppPackage(manifest, content, PackageHash.Compute(manifest, content, sorted))
        {
            Links = sorted,
        };
    }
}
