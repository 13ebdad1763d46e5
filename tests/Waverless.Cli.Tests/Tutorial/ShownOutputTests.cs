namespace Waverless.Cli.Tutorial;

/// <summary>The tutorial test detects wrong output.</summary>
public sealed class ShownOutputTests
{
    private const string Shown = "aa642340-751e-47c6-a28b-4001258cab9e";
    private const string Came = "2571bffa-9554-4856-acfd-6e5941e9555b";

    private readonly ShownOutput _output = new();

    [Theory]
    [InlineData("6 euro", "6 euro\n", true)]
    [InlineData("6 euro", "16 euro\n", false)]
    [InlineData("one\ntwo", "one\nmore\ntwo\n", true)]
    [InlineData("one\ntwo", "two\none\n", false)]
    [InlineData("shop/bill ... Failed", "shop/bill  set   3 ms  Failed  4", true)]
    [InlineData("shop/bill ... Failed", "shop/bill  set   3 ms  completed  4", false)]
    public void Output_matches_only_if_the_documented_lines_appear_in_order(
        string shown,
        string came,
        bool isRight
    ) => Assert.Equal(isRight, _output.Matches(shown, came));

    [Fact]
    public void A_documented_id_stays_mapped_to_the_first_actual_id()
    {
        Assert.True(_output.Matches(Shown, Came));
        Assert.Equal($"get bill_{Came}", _output.Translate($"get bill_{Shown}"));
        Assert.True(_output.Matches($"order_{Shown}", $"order_{Came}"));
        Assert.False(_output.Matches($"order_{Shown}", "order_" + Guid.NewGuid()));
    }
}
