using Waverless.Apps.Reading;

namespace Waverless.Apps;

/// <summary>Finds the keys that the text of a manifest contains.</summary>
internal sealed class ManifestPlaces
{
    private readonly YamlMapping? _settings;
    private readonly YamlMapping? _functions;

    public ManifestPlaces(AppPackage package, string file)
    {
        var errors = new ErrorList(file);
        var root =
            package.Files.TryGetValue(file, out var bytes)
            && YamlText.Decode(bytes.Span, errors) is { } text
                ? YamlTreeReader.Read(text, errors) as YamlMapping
                : null;
        if (root?.Find("fns") is null && Child(root, package.Manifest.Name) is { } body)
        {
            (root, _functions) = body.Find("fns") is null
                ? (null, body)
                : (body, (YamlMapping?)null);
        }

        _settings = root;
        _functions ??= Child(root, "fns");
    }

    /// <summary>The keys of the app and its functions.</summary>
    public IEnumerable<YamlScalar> Keys =>
        (_functions?.Entries ?? [])
            .Select(function => function.Value)
            .Append<YamlNode?>(_settings)
            .OfType<YamlMapping>()
            .SelectMany(mapping => mapping.Entries, (_, entry) => entry.Key);

    /// <summary>Finds a key such as <c>limits: memory</c> in a function, or for null in the app.</summary>
    public YamlScalar? FindOwn(string? function, string key)
    {
        var path = key.Split(": ");
        var start = function is null ? _settings : Child(_functions, function);
        return path[..^1].Aggregate(start, Child)?.Find(path[^1])?.Key;
    }

    /// <summary>Finds the key from which a function has a setting.</summary>
    public YamlScalar? Find(string? function, string key) =>
        FindOwn(function, key) ?? FindOwn("*", key) ?? FindOwn(null, key);

    private static YamlMapping? Child(YamlMapping? parent, string name) =>
        parent?.Find(name)?.Value as YamlMapping;
}
