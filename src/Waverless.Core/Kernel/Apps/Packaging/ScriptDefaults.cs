using System.Text;

namespace Waverless.Apps.Packaging;

/// <summary>The file that keeps a stored script on the rules for values of its deployment.</summary>
internal static class ScriptDefaults
{
    public const string File = "waverless.defaults";
    public const string Untyped = "1.1";
    public const string Typed = "1.2";

    public static string Of(IReadOnlyDictionary<string, ReadOnlyMemory<byte>> files) =>
        files.TryGetValue(File, out var text) ? Encoding.UTF8.GetString(text.Span).Trim() : Untyped;

    /// <summary>Adds the file to JavaScript that lacks it.</summary>
    public static IReadOnlyDictionary<string, ReadOnlyMemory<byte>> Pin(
        IReadOnlyDictionary<string, ReadOnlyMemory<byte>> files
    ) =>
        files.ContainsKey(File) || !IsJavaScript(files)
            ? files
            : new Dictionary<string, ReadOnlyMemory<byte>>(files)
            {
                [File] = Encoding.UTF8.GetBytes(Typed),
            };

    /// <summary>Returns the package with the file, and with the resulting hash.</summary>
    public static AppPackage Pin(AppPackage package)
    {
        if (Pin(package.Files) is var files && files.Count == package.Files.Count)
        {
            return package;
        }

        var pinned = AppPackage.Create(package.Manifest, files, package.Links);
        return package with { Files = pinned.Files, ContentHash = pinned.ContentHash };
    }

    public static bool IsTyped(IReadOnlyDictionary<string, ReadOnlyMemory<byte>> files) =>
        Of(files) == Typed && IsJavaScript(files);

    public static bool IsJavaScript(IReadOnlyDictionary<string, ReadOnlyMemory<byte>> files) =>
        ScriptFiles.EntryOf(files.ContainsKey) is ScriptFiles.JavaScript or ScriptFiles.TypeScript;
}
