namespace Waverless.Storage.Keyspaces;

public sealed class DiskGuardTests
{
    private long? _free = 10_000_000;
    private int _looks;

    [Fact]
    public void Free_space_is_checked_rarely_while_far_above_the_reserve()
    {
        var guard = new DiskGuard(1_000_000, Free);
        for (var written = 0; written < 4_000_000; written += 1_000)
        {
            Assert.Null(guard.CheckWrite(1_000));
        }

        Assert.InRange(_looks, 2, 5);
    }

    [Fact]
    public void A_write_that_would_use_the_reserve_is_rejected_until_space_is_freed()
    {
        var guard = new DiskGuard(1_000_000, Free);
        _free = 1_000_500;
        Assert.Null(guard.CheckWrite(400));
        Assert.Contains("the disk is full: 1000500 bytes", guard.CheckWrite(501), Ordinal);
        Assert.NotNull(guard.CheckWrite(501));
        Assert.Null(guard.CheckWrite(400));

        _free = 2_000_000;
        Assert.Null(guard.CheckWrite(501));
        Assert.Equal(5, _looks);
    }

    [Fact]
    public void All_writes_are_allowed_if_the_reserve_is_zero_or_free_space_is_unknown()
    {
        _free = 0;
        Assert.Null(new DiskGuard(0, Free).CheckWrite(1_000));
        Assert.Equal(0, _looks);
        _free = null;
        Assert.Null(new DiskGuard(1_000_000, Free).CheckWrite(int.MaxValue));
    }

    private const StringComparison Ordinal = StringComparison.Ordinal;

    private long? Free()
    {
        _looks++;
        return _free;
    }
}
