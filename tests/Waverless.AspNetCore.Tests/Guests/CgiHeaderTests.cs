using System.Net;
using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.AspNetCore.Hosts;
using Waverless.Invocations;

namespace Waverless.AspNetCore.Guests;

public sealed class CgiHeaderTests
{
    private const string Page = "Content-Type: text/html\n\n<p>";

    [Theory]
    [InlineData("call: indirect", "", "500")]
    [InlineData("stream: true", "&fill=300000", "500")]
    [InlineData("call: indirect, answer: body", "", Page)]
    [InlineData("call: indirect, answer: cgi", "", "<p>")]
    public async Task CGI_headers_need_a_declared_answer(
        string trigger,
        string query,
        string expected
    )
    {
        await using var node = await WebNode.StartAsync(_ => { });
        await node.Client.DeployAsync("fns: {web: {http.post: {" + trigger + "}}}");

        Assert.Equal(
            expected,
            await node.Client.AskAsync($"POST /app/web?echo{query}", Encoding.UTF8.GetBytes(Page))
        );
    }

    [Theory]
    [InlineData("X-A: b\r\nstatus: 404 No\r\n\r\n", true)]
    [InlineData("Location: /a\n\n", true)]
    [InlineData("Status: 200\n", null)]
    [InlineData("Status: fine\nLocation: Paris\n\n", false)]
    [InlineData("Status: 200\ntext\n\n", false)]
    [InlineData("data: 1\n\n", false)]
    public void A_head_is_complete_and_has_a_cgi_field(string output, bool? expected) =>
        Assert.Equal(expected, HeaderRules.StartsWithCgiHead(Encoding.UTF8.GetBytes(output)));

    [Theory]
    [InlineData("a = \"\"\nexecutor = { argv = \"\\\"#\", type = \"wagi\" }", true)]
    [InlineData("[trigger.http.executor]\ntype = 'wagi'", true)]
    [InlineData("executor.type = 'wagi'", true)]
    [InlineData("# executor.type = 'wagi'", false)]
    [InlineData("a = \"\"\"\nexecutor.type = 'wagi'\"\"\"", false)]
    [InlineData("executor.type = 'spin'\nvariables = { type = 'wagi' }", false)]
    public void Only_an_executor_declares_wagi(string toml, bool expected) =>
        Assert.Equal(expected, CgiRules.DeclaresWagi(Encoding.UTF8.GetBytes(toml)));

    [Fact]
    public async Task A_wagi_package_needs_an_answer()
    {
        await using var node = await WebNode.StartAsync(_ => { });
        var module = await File.ReadAllBytesAsync(
            Path.Combine(AppContext.BaseDirectory, "guests/command.wasm")
        );

        var rejected = await Assert.ThrowsAnyAsync<AppRejectedException>(() => DeployAsync(""));
        await DeployAsync("{answer: cgi}");

        Assert.Contains("Add 'answer: cgi'", rejected.Message);

        Task DeployAsync(string trigger) =>
            node
                .Services.GetRequiredService<IApps>()
                .DeployAsync(
                    "app",
                    AppSource.FromFiles(
                        new Dictionary<string, byte[]>
                        {
                            ["app.yaml"] = Encoding.UTF8.GetBytes(
                                "fns: {web: {http.any: " + trigger + "}}"
                            ),
                            ["app.wasm"] = module,
                            ["spin.toml"] = "executor = { type = 'wagi' }"u8.ToArray(),
                        }
                    )
                );
    }

    [Theory]
    [InlineData("/app/web?echo")]
    [InlineData("/app/web?echo&fill=300000")]
    public async Task A_header_with_other_characters_than_ascii_is_encoded_or_named_in_the_error(
        string target
    )
    {
        await using var node = await WebGuest.StartAsync(
            "fns: {web: {http.post: {answer: cgi, stream: true}}}"
        );

        using var encoded = await CallAsync(
            "Status: 201\nContent-Disposition: attachment; filename=\"5 €.txt\"\nLocation: /voilà"
        );
        using var invalid = await CallAsync("X-City: Zürich");

        Assert.Equal("/voil%C3%A0", encoded.Headers.Location?.OriginalString);
        Assert.Equal("5 €.txt", encoded.Content.Headers.ContentDisposition?.FileNameStar);
        Assert.Equal(HttpStatusCode.InternalServerError, invalid.StatusCode);
        Assert.Matches("X-City.*printable ASCII", await invalid.Content.ReadAsStringAsync());

        Task<HttpResponseMessage> CallAsync(string head) =>
            node.Client.CallAsync($"POST {target}", Encoding.UTF8.GetBytes($"{head}\n\n"));
    }
}
