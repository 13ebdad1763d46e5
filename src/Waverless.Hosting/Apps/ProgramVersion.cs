using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;

namespace Waverless.Hosting;

/// <summary>Identifies the code of the running program. Copies of one build have the same value.</summary>
internal static class ProgramVersion
{
    /// <summary>Number of bytes at the start of an assembly that contain its COFF header.</summary>
    private const int HeaderBytes = 512;

    private const int PeOffsetPosition = 0x3C;
    private const int StampOffset = 8;

    /// <summary>
    /// Number of bytes that are read at each end of an executable. The linker's build id is at the
    /// start, and the content hash of a single-file bundle is at the end.
    /// </summary>
    private const int EdgeBytes = 128 * 1024;

    /// <summary>The version of this process, as a hexadecimal hash.</summary>
    public static string Current =>
        field ??= Of(
            (AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES") as string ?? "")
                .Split(Path.PathSeparator, StringSplitOptions.RemoveEmptyEntries)
                .Where(path => path.StartsWith(AppContext.BaseDirectory, StringComparison.Ordinal)),
            Environment.ProcessPath
        );

    /// <summary>Computes the version of a program.</summary>
    /// <param name="assemblies">Paths of the assemblies in the program's folder.</param>
    /// <param name="executable">
    /// Path of the executable. It is used if there are no assembly files, as with Native AOT.
    /// </param>
    public static string Of(IEnumerable<string> assemblies, string? executable)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var found = false;
        foreach (
            var path in assemblies.Where(IsOwn).OrderBy(Path.GetFileName, StringComparer.Ordinal)
        )
        {
            // The compiler derives the time stamp from the content. In a build that is not
            // deterministic, it is the time of the build.
            var header = Read(path, 0, HeaderBytes);
            var stamp =
                header.Length < HeaderBytes
                    ? -1L
                    : BinaryPrimitives.ReadUInt32LittleEndian(header.AsSpan(PeOffsetPosition))
                        + (long)StampOffset;
            if (stamp is >= 0 and <= HeaderBytes - sizeof(uint))
            {
                found = true;
                hash.AppendData(Encoding.UTF8.GetBytes(Path.GetFileName(path)));
                hash.AppendData(header, (int)stamp, sizeof(uint));
            }
        }

        if (!found && executable is not null)
        {
            hash.AppendData(Read(executable, 0, EdgeBytes));
            hash.AppendData(Read(executable, -EdgeBytes, EdgeBytes));
        }

        return Convert.ToHexStringLower(hash.GetHashAndReset());
    }

    /// <summary>Excludes the framework, which a self-contained program has in its own folder.</summary>
    private static bool IsOwn(string path) =>
        Path.GetFileName(path) is var name
        && !name.StartsWith("System.", StringComparison.Ordinal)
        && !name.StartsWith("Microsoft.", StringComparison.Ordinal);

    /// <summary>
    /// Reads a part of a file. A negative offset counts from the end. Returns no bytes if the file
    /// cannot be read.
    /// </summary>
    private static byte[] Read(string path, int offset, int count)
    {
        try
        {
            using var file = File.OpenHandle(path, share: FileShare.ReadWrite | FileShare.Delete);
            var from = offset < 0 ? Math.Max(0, RandomAccess.GetLength(file) + offset) : offset;
            var bytes = new byte[count];
            return bytes[..RandomAccess.Read(file, bytes, from)];
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }
}
