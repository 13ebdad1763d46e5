using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Waverless.AspNetCore.Hosts;

namespace Waverless.AspNetCore.Management.Keys;

/// <summary>Keys with unusual bytes are escaped correctly in addresses.</summary>
public sealed class OddKeyTests
{
    private const string Api = "/_waverless/api/v1/kv/app";

    [Theory]
    [InlineData("a/b")]
    [InlineData("a%2Fb")]
    [InlineData("../../etc/passwd")]
    [InlineData("a\0b")]
    [InlineData("a&b=c#d?e+f g")]
    [InlineData("\uFFFD\uFFFF")]
    [InlineData("\"<script>\r\n")]
    [InlineData(" ")]
    public async Task A_key_with_special_characters_is_written_read_listed_undone_and_deleted(
        string key
    )
    {
        await using var node = await StartAsync();
        var at = "key=" + Uri.EscapeDataString(key);
        await WriteAsync(node, at, "one");
        await WriteAsync(node, at, "two");
        Assert.Equal("two", await node.Client.GetStringAsync($"{Api}/value?{at}"));

        using var listed = await node.Client.GetAsync(Api);
        var entry = Assert.Single(
            (await listed.JsonAsync()).GetProperty("entries").EnumerateArray()
        );
        Assert.Equal(key, entry.GetProperty("key").GetString());
        var last = entry.GetProperty("revision").GetInt64();
        using var undone = await node.Client.PostAsync($"{Api}/undo?{at}&revision={last}", null);
        Assert.True(undone.IsSuccessStatusCode, await undone.Content.ReadAsStringAsync());
        Assert.Equal("one", await node.Client.GetStringAsync($"{Api}/value?{at}"));

        using var deleted = await node.Client.DeleteAsync($"{Api}/value?{at}");
        Assert.True(deleted.IsSuccessStatusCode, await deleted.Content.ReadAsStringAsync());
        using var gone = await node.Client.GetAsync($"{Api}/value?{at}");
        await gone.ProblemAsync(404, "unknown_key");
    }

    /// <summary>
    /// The server would read these bytes as the text <c>%FF</c>, which is another key.
    /// </summary>
    [Theory]
    [InlineData("key=%FF")]
    [InlineData("key=a%C3")]
    [InlineData("key=")]
    [InlineData("")]
    [InlineData("keyBase64=!")]
    [InlineData("keyBase64=A")]
    public async Task A_missing_or_malformed_key_returns_400_mentioning_keyBase64(string query)
    {
        await using var node = await StartAsync();
        foreach (var method in (string[])["GET", "PUT", "DELETE"])
        {
            using var request = new HttpRequestMessage(
                new HttpMethod(method),
                $"{Api}/value?{query}"
            );
            using var response = await node.Client.SendAsync(request);
            var problem = await response.ProblemAsync(400, "bad_request");
            Assert.Contains("keyBase64", problem.Detail(), StringComparison.Ordinal);
        }

        Assert.Contains(
            "\"entries\":[]",
            await node.Client.GetStringAsync(Api),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Writing_an_overlong_key_returns_413_with_the_limit()
    {
        await using var node = await StartAsync();
        var at = "key=" + new string('k', 4_000);
        using var body = new StringContent("x");
        using var written = await node.Client.PutAsync($"{Api}/value?{at}", body);
        Assert.Contains(
            "1024",
            (await written.ProblemAsync(413, "payload_too_large")).Detail(),
            StringComparison.Ordinal
        );
        using var read = await node.Client.GetAsync($"{Api}/value?{at}");
        await read.ProblemAsync(404, "unknown_key");

        // The server itself rejects longer addresses.
        using var longer = await node.Client.GetAsync(
            $"{Api}/value?key={new string('k', 64 << 10)}"
        );
        Assert.InRange((int)longer.StatusCode, 400, 499);
    }

    [Fact]
    public async Task A_value_preview_does_not_split_a_surrogate_pair()
    {
        await using var node = await StartAsync();
        await WriteAsync(node, "key=a", new string('x', 199) + "\U0001F642\U0001F642");
        using var listed = await node.Client.GetAsync(Api);
        var entry = (await listed.JsonAsync()).GetProperty("entries")[0];
        Assert.Equal(new string('x', 199), entry.GetProperty("preview").GetString());
    }

    [Fact]
    public async Task A_page_token_is_rejected_if_altered_or_used_with_another_prefix()
    {
        await using var node = await StartAsync();
        for (var i = 0; i < 6; i++)
        {
            await WriteAsync(node, $"key=k{i}", "x");
        }

        using var page = await node.Client.GetAsync(Api + "?prefix=k&limit=2");
        var next = (await page.JsonAsync()).GetProperty("next").GetString();
        foreach (
            var other in (string[])
                [
                    $"?after={next}",
                    $"?prefix=k1&after={next}",
                    $"?prefix=k&after={next}x",
                    $"?prefix=k&after=9.{next![2..]}",
                    $"?prefix=k&after={next[2..]}",
                    "?after=" + Convert.ToBase64String(Encoding.UTF8.GetBytes("0.k1")),
                ]
        )
        {
            using var response = await node.Client.GetAsync(Api + other);
            await response.ProblemAsync(400, "bad_request");
        }

        using var rest = await node.Client.GetAsync($"{Api}?prefix=k&after={next}");
        Assert.Equal(4, (await rest.JsonAsync()).GetProperty("entries").GetArrayLength());
    }

    private static Task<WebNode> StartAsync() =>
        WebNode.StartAsync(w => w.AddFunction("app/none", () => { }));

    private static async Task WriteAsync(WebNode node, string at, string value)
    {
        using var body = new StringContent(value);
        using var response = await node.Client.PutAsync($"{Api}/value?{at}", body);
        Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync());
    }
}
