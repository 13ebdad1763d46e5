using System.IO.Compression;
using System.Security.Cryptography;
using System.Text;

namespace Waverless.Scripts.CSharp.Engine;

/// <summary>The files that Engine.targets embeds. No file is kept in memory.</summary>
internal static class EngineFiles
{
    public const string GuestName = "Waverless.Scripts.Guest";

    /// <summary>Identifies the content of the archive, for the keys of caches.</summary>
    public static string Hash => field ??= ComputeHash();

    public static string GuestHash => field ??= HashLibrary(GuestName);

    /// <summary>Identifies the content of an assembly that <see cref="ReadLibrary"/> returns.</summary>
    public static string HashLibrary(string name)
    {
        using var stream = Open($"{name}.dll");
        return Convert.ToHexStringLower(SHA256.HashData(stream));
    }

    /// <summary>Reads a file of the archive, such as <c>native/icudt.dat</c>.</summary>
    public static byte[] Read(string path)
    {
        using var archive = OpenArchive();
        var entry = archive.GetEntry(path) ?? throw new FileNotFoundException(null, path);
        return ReadAll(entry.Open(), entry.Length);
    }

    /// <summary>Reads the files of a folder of the archive, one at a time.</summary>
    public static IEnumerable<EngineFile> ReadFolder(string folder)
    {
        using var archive = OpenArchive();
        foreach (var entry in archive.Entries.Where(one => one.FullName == $"{folder}/{one.Name}"))
        {
            yield return new(entry.Name, ReadAll(entry.Open(), entry.Length));
        }
    }

    /// <summary>Returns the names of the files in a folder of the archive.</summary>
    public static string[] List(string folder)
    {
        using var archive = OpenArchive();
        return
        [
            .. archive
                .Entries.Where(one => one.FullName == $"{folder}/{one.Name}")
                .Select(one => one.Name),
        ];
    }

    /// <summary>Reads an assembly of this repository that runs in the sandbox.</summary>
    public static EngineFile ReadLibrary(string name)
    {
        var stream = Open($"{name}.dll");
        return new($"{name}.dll", ReadAll(stream, stream.Length));
    }

    private static string ComputeHash()
    {
        using var archive = OpenArchive();
        var lines = archive.Entries.Select(one => $"{one.FullName} {one.Length} {one.Crc32}\n");
        var text = string.Concat(lines.Order(StringComparer.Ordinal));
        return Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)));
    }

    private static ZipArchive OpenArchive() => new(Open("engine.zip"));

    private static Stream Open(string name) =>
        typeof(EngineFiles).Assembly.GetManifestResourceStream(name)
        ?? throw new FileNotFoundException(null, name);

    private static byte[] ReadAll(Stream stream, long length)
    {
        using (stream)
        {
            var bytes = new byte[length];
            stream.ReadExactly(bytes);
            return bytes;
        }
    }
}

/// <summary>A file's name with its extension, and its content.</summary>
internal sealed record EngineFile(string Name, byte[] Content);
