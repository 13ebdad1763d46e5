namespace Waverless.Hosting;

public sealed class MemoryLimitTests : IDisposable
{
    private readonly DirectoryInfo _mount = Directory.CreateTempSubdirectory("waverless-groups-");

    [Theory]
    [InlineData("0::/shop/node", "shop/memory.max", "1000000000\n", 1_000_000_000L)]
    [InlineData("0::/shop/node", "memory.max", "2000000000\n", 2_000_000_000L)]
    [InlineData("0::/shop", "shop/memory.max", "max\n", null)]
    [InlineData("7:memory:/a", "memory/a/memory.limit_in_bytes", "3000000000\n", 3_000_000_000L)]
    [InlineData("7:memory:/a", "memory/memory.limit_in_bytes", "9223372036854771712\n", null)]
    [InlineData("3:cpu:/a", "memory/a/memory.limit_in_bytes", "3000000000\n", null)]
    public void The_memory_limit_is_read_from_the_cgroups_of_the_process(
        string group,
        string file,
        string content,
        long? limit
    )
    {
        var path = Path.Combine(_mount.FullName, file);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, content);

        Assert.Equal(limit, MemoryLimit.Of([group], _mount.FullName));
    }

    [Fact]
    public void The_memory_limit_is_always_positive() =>
        Assert.InRange(MemoryLimit.Bytes ?? 0, 1, long.MaxValue);

    public void Dispose() => _mount.Delete(recursive: true);
}
