using System.Collections.Immutable;
using System.Text;
using Waverless.Apps.Reading;

namespace Waverless.Apps;

/// <summary>
/// Reads app manifests in YAML. A file can contain several apps with their functions, or a single
/// app with its functions under <c>fns</c>. Functions may also use the older format with
/// <c>event</c> and <c>args</c>. The maximum file size is 1 MiB.
/// </summary>
internal static class ManifestReader
{
    /// <summary>Maximum number of apps in a file.</summary>
    public const int AppsMax = 256;

    /// <summary>Reads a manifest.</summary>
    /// <param name="yaml">Content of the file in UTF-8.</param>
    /// <param name="fileName">File name to use in error messages.</param>
    /// <param name="appName">
    /// Name of the app. Required if the file has <c>fns</c> at the top level. Null if the file
    /// contains the name.
    /// </param>
    /// <returns>The apps in the order of the file. Contains at least one app.</returns>
    /// <exception cref="ManifestException">
    /// The file has errors. Invalid content never causes any other exception.
    /// </exception>
    public static ImmutableArray<AppManifest> Parse(
        ReadOnlyMemory<byte> yaml,
        string fileName,
        string? appName = null
    )
    {
        ArgumentNullException.ThrowIfNull(fileName);
        return Parse(yaml, appName, new ErrorList(fileName));
    }

    /// <summary>Reads a manifest and adds its errors to the given list.</summary>
    /// <exception cref="ManifestException">The file has errors.</exception>
    internal static ImmutableArray<AppManifest> Parse(
        ReadOnlyMemory<byte> yaml,
        string? appName,
        ErrorList errors
    )
    {
        if (
            errors.AcceptsIneffective
            && appName is not null
            && SharedManifests.Find(yaml.Span) is { } known
        )
        {
            return [known with { Name = appName }];
        }

        var dependsOnName = true;
        var text = YamlText.Decode(yaml.Span, errors);
        var root = text is null ? null : YamlTreeReader.Read(text, errors);
        var apps = root is null ? [] : ReadRoot(root, appName, errors, ref dependsOnName);
        errors.ThrowIfAny(appName ?? (apps.Length == 1 ? apps[0].Name : null));
        if (errors is { AcceptsIneffective: true, Warnings: [] } && !dependsOnName)
        {
            SharedManifests.Add(yaml.Span, apps[0]);
        }

        return apps;
    }

    /// <inheritdoc cref="Parse(ReadOnlyMemory{byte}, string, string?)"/>
    public static ImmutableArray<AppManifest> Parse(
        string yaml,
        string fileName,
        string? appName = null
    )
    {
        ArgumentNullException.ThrowIfNull(yaml);
        return Parse(Encoding.UTF8.GetBytes(yaml), fileName, appName);
    }

    private static ImmutableArray<AppManifest> ReadRoot(
        YamlNode root,
        string? appName,
        ErrorList errors,
        ref bool dependsOnName
    )
    {
        if (root is not YamlMapping mapping || mapping.Entries.IsEmpty)
        {
            errors.Add(root, $"The file contains {root.Kind}", "an app with functions");
            return [];
        }

        if (mapping.Find("fns") is { } functions)
        {
            if (appName is not null)
            {
                return [AppReader.Read(appName, functions.Key, mapping, errors, out dependsOnName)];
            }

            errors.Add(
                functions.Key,
                "The file does not name its app",
                "the app's name at the top level"
            );
            return [];
        }

        if (mapping.Entries.Length > AppsMax)
        {
            var message = $"The file contains {mapping.Entries.Length} apps";
            errors.Add(root, message, $"at most {AppsMax}");
            return [];
        }

        return
        [
            .. mapping.Entries.Select(app =>
                AppReader.Read(app.Name, app.Key, app.Value, errors, out _)
            ),
        ];
    }
}
