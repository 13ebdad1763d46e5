using Waverless.Scheduling.Warming;

namespace Waverless.Hosting;

/// <summary>Keeps the idle times and relations of the apps in the data folder.</summary>
/// <param name="folder">The data folder.</param>
/// <param name="isShared">Whether other hosts can use the folder. Each takes the first free file.</param>
internal sealed class UsageFile(string folder, bool isShared) : IUsageStore, IDisposable
{
    private FileStream? _claim;

    public string Location => field ??= isShared ? Claim() : PathOf(1);

    /// <summary>Reads this host's file. An additional host starts with the first host's content.</summary>
    public byte[]? Read() =>
        Array.Find([Location, PathOf(1)], File.Exists) is { } file ? File.ReadAllBytes(file) : null;

    public void Write(byte[] content) => AtomicFile.Write(Location, content);

    public void Dispose() => _claim?.Dispose();

    private string PathOf(int number) =>
        Path.Combine(folder, number == 1 ? "warming.bin" : $"warming-{number}.bin");

    private string Claim()
    {
        for (var number = 1; ; number++)
        {
            var claim = PathOf(number) + ".lock";
            var wasThere = File.Exists(claim);
            try
            {
                _claim = new FileStream(
                    claim,
                    FileMode.OpenOrCreate,
                    FileAccess.ReadWrite,
                    FileShare.None,
                    bufferSize: 0,
                    FileOptions.DeleteOnClose
                );
                return PathOf(number);
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                if (!wasThere && !File.Exists(claim))
                {
                    // The folder cannot be written, which the first save reports.
                    return PathOf(number);
                }
            }
        }
    }
}
