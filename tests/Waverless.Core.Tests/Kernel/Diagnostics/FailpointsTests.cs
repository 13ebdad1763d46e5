namespace Waverless.Diagnostics;

public sealed class FailpointsTests
{
    [Fact]
    public void A_failpoint_name_without_a_count_means_the_first_hit()
    {
        Assert.Equal(Failpoint.CommitWritten, Failpoints.Parse("CommitWritten", out var count));
        Assert.Equal(1, count);
    }

    [Fact]
    public void A_number_after_the_failpoint_name_sets_the_hit_count()
    {
        Assert.Equal(Failpoint.EventRan, Failpoints.Parse("EventRan:17", out var count));
        Assert.Equal(17, count);
    }

    [Theory]
    [InlineData(null)]
    [InlineData("")]
    [InlineData("commitwritten")]
    [InlineData("CommitWritten:0")]
    [InlineData("CommitWritten:-1")]
    [InlineData("CommitWritten:x")]
    [InlineData("CommitWritten:")]
    [InlineData("1")]
    [InlineData("CommitWritten,EventRan")]
    public void Parsing_an_invalid_failpoint_returns_null(string? text) =>
        Assert.Null(Failpoints.Parse(text, out _));
}
