namespace Waverless.Runtime.Managed;

public sealed class BindingRulesTests
{
    [Theory]
    [InlineData("Simple", "QueryOrPayload")]
    [InlineData("Simple Simple", "Query Query")]
    [InlineData("Simple TryParse", "Query QueryOrPayload")]
    [InlineData("TryParse Array", "Query QueryOrPayload")]
    [InlineData("Array Array", "Query Query")]
    [InlineData("Array None", "Query Payload")]
    [InlineData("StringValues", "Query")]
    public void Delegates_and_methods_choose_the_same_payload(string forms, string sources)
    {
        var parameters = Array.ConvertAll(
            forms.Split(' '),
            form => new ParameterFacts("a", "T", null)
            {
                Text = Enum.Parse<TextForm>(form),
                Payload = PayloadForm.Json,
            }
        );

        foreach (var isDelegate in new[] { true, false })
        {
            var rules = new BindingRules { IsDelegate = isDelegate, IsHttp = true };
            Assert.Equal(
                sources,
                string.Join(' ', rules.Bind(parameters).Select(one => one.Source))
            );
        }
    }

    [Theory]
    [InlineData(true, "Request")]
    [InlineData(false, "Service")]
    public void A_route_value_wins_against_Inject_only_in_a_delegate(bool isDelegate, string source)
    {
        var rules = new BindingRules { IsDelegate = isDelegate, RouteNames = ["ID"] };

        var bound = rules.Bind([new("id", "T", null) { IsInjected = true }]);

        Assert.Equal(source, bound[0].Source.ToString());
    }
}
