namespace Waverless.Apps;

public sealed class FunctionAddressTests
{
    [Theory]
    [InlineData("hello/greet", "hello", "greet")]
    [InlineData(
        "stock-mng/StockMngFacade.queryProductPrice",
        "stock-mng",
        "StockMngFacade.queryProductPrice"
    )]
    [InlineData("a/_private", "a", "_private")]
    public void An_address_round_trips_through_its_text(string text, string app, string function)
    {
        Assert.True(FunctionAddress.TryParse(text, out var address));
        Assert.Equal(new FunctionAddress(app, function), address);
        Assert.Equal(text, address.ToString());
        Assert.Equal(address, FunctionAddress.Parse(text));
    }

    [Theory]
    [InlineData(null)]
    [InlineData("")]
    [InlineData("hello")]
    [InlineData("/greet")]
    [InlineData("hello/")]
    [InlineData("hello/a/b")]
    [InlineData("metrics/greet")]
    [InlineData("hel lo/greet")]
    [InlineData("hello/gréet")]
    public void An_invalid_address_fails_to_parse(string? text)
    {
        Assert.False(FunctionAddress.TryParse(text, out var address));
        Assert.Equal(default, address);
    }

    [Fact]
    public void Parsing_an_invalid_address_throws_with_the_expected_format()
    {
        var fault = Assert.Throws<FormatException>(() => FunctionAddress.Parse("hello"));
        Assert.Contains("'hello'", fault.Message, StringComparison.Ordinal);
        Assert.Contains("app/function", fault.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("appmgmt")]
    [InlineData("upload_data")]
    [InlineData("_waverless")]
    [InlineData("metrics")]
    [InlineData("health")]
    [InlineData("Health")]
    public void Reserved_app_names_are_rejected_regardless_of_case(string name) =>
        Assert.Equal("is reserved", NameRules.RefuseApp(name));

    [Theory]
    [InlineData("")]
    [InlineData("_x")]
    [InlineData(".")]
    [InlineData("..")]
    [InlineData("-x")]
    [InlineData("a b")]
    [InlineData("a/b")]
    [InlineData("a\0")]
    public void Names_that_are_unsafe_in_urls_or_file_paths_are_rejected(string name) =>
        Assert.NotNull(NameRules.RefuseApp(name));

    [Fact]
    public void The_longest_name_is_legal_and_a_longer_one_is_not()
    {
        Assert.Null(NameRules.RefuseApp(new string('a', NameRules.LengthMax)));
        Assert.NotNull(NameRules.RefuseApp(new string('a', NameRules.LengthMax + 1)));
    }
}
