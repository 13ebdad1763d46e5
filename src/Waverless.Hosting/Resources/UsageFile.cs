using Waverless.Scheduling.Warming;

namespace Waverless.Hosting;

/// <summary>Keeps the idle times and relations of the apps in the data folder.</summary>
internal sealed class UsageFile(string folder) : IUsageStore
{
    public string Location => Path.Combine(folder, "warming.bin");

    public byte[]? Read() => File.Exists(Location) ? File.ReadAllBytes(Location) : null;

    public void Write(byte[] content) => AtomicFile.Write(Location, content);
}
