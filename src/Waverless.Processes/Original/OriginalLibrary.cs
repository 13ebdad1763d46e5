using System.IO.Compression;

namespace Waverless.Processes.Original;

/// <summary>Detects apps that use the Java library of the original Waverless.</summary>
internal static class OriginalLibrary
{
    /// <summary>
    /// Path of a class that identifies the library in a fat jar, which contains the unpacked classes
    /// of all dependencies.
    /// </summary>
    private const string Class = "io/serverless_lib/UdsBackend.class";

    /// <summary>
    /// Start of the library's path in a Spring Boot jar, which contains libraries as nested jars.
    /// </summary>
    private const string Jar = "BOOT-INF/lib/serverless-lib-core-";

    /// <summary>Returns whether a jar contains the Java library of the original Waverless.</summary>
    /// <exception cref="IOException">The file cannot be read.</exception>
    public static bool IsIn(string jar)
    {
        try
        {
            using var archive = ZipFile.OpenRead(jar);
            return archive.Entries.Any(entry =>
                entry.FullName == Class || entry.FullName.StartsWith(Jar, StringComparison.Ordinal)
            );
        }
        catch (InvalidDataException)
        {
            // The file is not a valid jar. Java reports the error when the app is started.
            return false;
        }
    }
}
