using System.Text;
using CsCheck;
using Microsoft.AspNetCore.Http;

namespace Waverless.AspNetCore.Functions;

public sealed class RequestQueryTests
{
    [Theory]
    [InlineData("")]
    [InlineData("?")]
    [InlineData("?wait=cascade")]
    [InlineData("?wait=cascade&wait=cascade")]
    public void A_query_that_is_empty_apart_from_wait_cascade_has_no_payload(string query)
    {
        Assert.False(RequestQuery.Parse(new QueryString(query)).ToPayload().IsPresent);
    }

    [Theory]
    [InlineData("?top=20", "top=20")]
    [InlineData("?top=20&wait=cascade", "top=20")]
    [InlineData("?wait=cascade&top=20", "top=20")]
    [InlineData("?a=1&wait=cascade&b=2", "a=1&b=2")]
    [InlineData("?a=%20b&c=d+e", "a=%20b&c=d+e")]
    [InlineData("?waiting=1&await=2&x=wait", "waiting=1&await=2&x=wait")]
    [InlineData("?Wait=cascade", "Wait=cascade")]
    [InlineData("?a&&b", "a&&b")]
    [InlineData("?table=7&wait=20", "table=7&wait=20")]
    [InlineData("?wait=cascade&wait=no&wait", "wait=no&wait")]
    public void Other_query_parameters_reach_the_payload_unchanged(string query, string expected)
    {
        var payload = RequestQuery.Parse(new QueryString(query)).ToPayload();

        Assert.Equal(expected, Encoding.UTF8.GetString(payload.Bytes));
    }

    [Theory]
    [InlineData("?wait=cascade", true)]
    [InlineData("?wait=forever", false)]
    [InlineData("?wait", false)]
    [InlineData("?wait=", false)]
    [InlineData("?wait=cascade&wait=no", true)]
    [InlineData("?x=1", false)]
    public void Only_the_value_cascade_enables_waiting(string query, bool waits) =>
        Assert.Equal(waits, RequestQuery.Parse(new QueryString(query)).WaitForCascade);

    [Fact]
    public void Removing_wait_cascade_keeps_the_order_of_the_other_parameters()
    {
        string[] all = ["wait=cascade", "wait=no", "wait", "a=1", "waits=2", "b", "c=%26", "="];
        Gen.Int[0, all.Length - 1]
            .Select(index => all[index])
            .List[1, 8]
            .Seeded()
            .Sample(parts =>
            {
                var parsed = RequestQuery.Parse(new QueryString("?" + string.Join('&', parts)));
                var expected = parts.Where(part => part != "wait=cascade");
                return parsed.Rest.ToString() == string.Join('&', expected)
                    && parsed.WaitForCascade == parts.Contains("wait=cascade");
            });
    }
}
