using Waverless.Cluster;

namespace Waverless.Scheduling;

public sealed class SchedulerCatalogTests
{
    [Fact]
    public void Adaptive_is_the_default() => Assert.Equal("adaptive", Catalog().Find(null).Name);

    [Fact]
    public void All_names_are_listed_in_order() =>
        Assert.Equal(
            ["adaptive", "hash", "least-loaded", "locality", "own", "random", "straw2"],
            Catalog(new Own("own")).Names
        );

    [Fact]
    public void A_custom_scheduler_is_found_by_its_name()
    {
        var own = new Own("own");

        Assert.Same(own, Catalog(own).Find("own"));
    }

    [Fact]
    public void The_last_custom_scheduler_overrides_all_others_with_the_same_name()
    {
        var (earlier, later) = (new Own("hash"), new Own("hash"));

        Assert.Same(later, Catalog(earlier, later).Find("hash"));
    }

    [Theory]
    [InlineData("fastest")]
    [InlineData("Random")]
    [InlineData("")]
    public void An_unknown_name_throws_with_the_available_names(string name)
    {
        var error = Assert.Throws<UnknownSchedulerException>(() => Catalog().Find(name));

        Assert.Equal(name, error.SchedulerName);
        Assert.Equal(
            $"There is no scheduler '{name}'; expected one of: adaptive, hash, least-loaded, locality, "
                + "random, straw2. To add your own, register it as an IScheduler in the host's services.",
            error.Message
        );
    }

    private static SchedulerCatalog Catalog(params IScheduler[] own) =>
        new(own, new Random(1), TimeProvider.System);

    private sealed class Own(string name) : IScheduler
    {
        public string Name => name;

        public NodeId? Pick(in SchedulingRequest request, ClusterSnapshot cluster) => null;
    }
}
