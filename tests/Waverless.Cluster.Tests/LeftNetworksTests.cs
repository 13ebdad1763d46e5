namespace Waverless.ClusterProcesses;

public sealed class LeftNetworksTests
{
    [Theory]
    [InlineData("wv4194303a")]
    [InlineData("wv12b-3")]
    [InlineData("wv12bv3")]
    [InlineData("wv12-probe")]
    [InlineData("wv12-pr")]
    public void A_test_network_is_a_leftover_only_if_its_process_has_exited(string name)
    {
        Assert.True(LeftNetworks.IsLeft(name, _ => false));
        Assert.False(LeftNetworks.IsLeft(name, _ => true));
    }

    [Theory]
    [InlineData("eth0")]
    [InlineData("wv")]
    [InlineData("wva-1")]
    [InlineData("wv12b-3-of-somebody")]
    [InlineData("my-wv12b-3")]
    [InlineData("wv123456789a")]
    public void A_network_not_named_by_the_tests_is_never_a_leftover(string name) =>
        Assert.False(LeftNetworks.IsLeft(name, _ => false));
}
