using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Waverless.AspNetCore.Hosts;

namespace Waverless.AspNetCore.Embedding;

public sealed class BackgroundAppRouteTests
{
    [Theory]
    [InlineData("1.2", "/{**rest}", 0)]
    [InlineData("1.2", "/{**rest}", int.MaxValue)]
    [InlineData("1.2", "/{controller}/{action?}/{id?}", 1)]
    [InlineData("1.3", "/{**rest}", int.MaxValue)]
    public async Task The_host_gets_the_paths_of_an_app_without_HTTP_triggers(
        string level,
        string route,
        int order
    )
    {
        await using var node = await StartAsync(
            level,
            app => app.MapGet(route, () => "host").WithOrder(order)
        );

        foreach (var path in (string[])["/mail", "/mail/inbox", "/mail/send", "/mail/send/1"])
        {
            Assert.Equal("host", await node.Client.GetStringAsync(path));
        }

        Assert.Equal("function", await node.Client.GetStringAsync("/shop/list"));
    }

    [Theory]
    [InlineData("1.2", "has no http trigger")]
    [InlineData("1.3", "static file")]
    public async Task Middleware_gets_these_paths_from_level_1_3(string level, string expected)
    {
        await using var node = await StartAsync(
            level,
            app =>
                app.Use(
                    (http, next) =>
                        http.GetEndpoint() is null
                            ? http.Response.WriteAsync("static file")
                            : next(http)
                )
        );

        using var response = await node.Client.GetAsync("/mail/send");

        Assert.Contains(
            expected,
            await response.Content.ReadAsStringAsync(),
            StringComparison.Ordinal
        );
    }

    private static Task<WebNode> StartAsync(string level, Action<WebApplication> host) =>
        WebNode.StartAsync(
            w =>
                w.UseDefaults(level)
                    .AddFunction("mail/send", () => "", f => f.OnMessage())
                    .AddFunction("shop/list", () => "function", f => f.Get()),
            host: host
        );
}
