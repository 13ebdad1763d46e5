namespace Waverless.Storage.Native;

public sealed class NativeFailureTests
{
    [Theory]
    [InlineData("IO error: No space left on device: While appending to file: x", "OutOfSpace")]
    [InlineData("IO error: Disk quota exceeded: While appending to file: x", "QuotaExceeded")]
    [InlineData("IO error: While lock file: x: Resource temporarily unavailable", "Locked")]
    [InlineData("IO error: lock hold by current process, acquire time 1", "Locked")]
    [InlineData("Corruption: checksum mismatch", "Corrupt")]
    [InlineData("IO error: While fsync: x: Input/output error", "InputOutput")]
    [InlineData("something nobody has seen", "InputOutput")]
    [InlineData(
        "IO error: No space left on device: Failed to WriteFile: x: Kein Platz",
        "OutOfSpace"
    )]
    [InlineData("IO error: While fsync: /no space left on device/x: I/O error", "InputOutput")]
    public void A_native_error_is_classified_by_its_message(string message, string kind) =>
        Assert.Equal(kind, $"{NativeFailure.Classify(message)}");

    [Fact]
    public void The_resolver_returns_the_library_file_name_for_each_platform()
    {
        Assert.Equal(["rocksdb.dll"], NativeLibraryResolver.FileNames(true, false, false));
        Assert.Equal(["librocksdb.dylib"], NativeLibraryResolver.FileNames(false, true, false));
        Assert.Equal("librocksdb.so", NativeLibraryResolver.FileNames(false, false, false)[0]);
        Assert.Equal("librocksdb-musl.so", NativeLibraryResolver.FileNames(false, false, true)[0]);
    }
}
