using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Cors;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Waverless.EndToEnd.Hosts;
using Waverless.Workflows;

namespace Waverless.EndToEnd.Endpoints;

/// <summary>Web hosts that were written for 1.0.0 or 1.1.0.</summary>
public sealed class ReleasedHostTests
{
    private const string Site = "https://site.example";
    private const string Json = "application/json";

    [Fact, ExpectsLog(LogId.TrapMet)]
    public async Task A_declaration_without_effect_warns_and_stops_only_a_host_with_the_defaults()
    {
        Delegate[] handlers =
        [
            ([ResponseCache(NoStore = true)] () => 7),
            ([EnableCors] () => 7),
            (Page page) => page.Number,
        ];
        foreach (var handler in handlers)
        {
            using var log = new TestLog();
            await using var host = await WebHost.StartAsync(
                w => w.AddFunction("a/f", handler),
                b => b.Logging.AddProvider(log)
            );

            Assert.Equal("200 7", $"{await host.PostAsync("/a/f", """{"number":7}""")}");
            Assert.Equal(1, CountWarnings(log, "StrictStartup"));
            await Assert.ThrowsAsync<InvalidOperationException>(() =>
                WebHost.StartAsync(w => w.AddFunction("a/f", handler))
            );
        }
    }

    [Fact]
    public async Task An_authorization_filter_for_controllers_stops_every_host()
    {
        Delegate[] handlers =
        [
            ([RequireHttps] () => 7),
            ([TypeFilter<RequireHttpsAttribute>] () => 7),
            ([ValidateAntiForgeryToken] () => 7),
        ];
        foreach (var handler in handlers)
        {
            await Assert.ThrowsAsync<InvalidOperationException>(() =>
                WebHost.StartAsync(w => w.AddFunction("a/f", handler))
            );
        }
    }

    [Theory]
    [InlineData("GET /a/text?text=a", null, null, "200 a", 0)]
    [InlineData("GET /a/text", null, null, "200 none", 0)]
    [InlineData("GET /a/day?day=Monday", null, null, "200 1", 0)]
    [InlineData("POST /a/body", "\"a\"", Json, "200 a", 0)]
    [InlineData("POST /a/list", "[\"a\"]", Json, "200 a", 0)]
    [InlineData("GET /a/list?list=a&list=b", null, null, "200 ab", 0)]
    [InlineData("POST /a/text", "a", "text/plain", "200 a", 1)]
    [InlineData("GET /a/text?text=a&text=b", null, null, "200 a", 1)]
    [InlineData("GET /a/day?day=monday", null, null, "200 1", 1)]
    [InlineData("POST /a/body", "a", Json, "200 a", 1)]
    [InlineData("POST /a/list", "[\"a\"]", "text/plain", "200 a", 1)]
    [InlineData("POST /a/list?list=a", null, null, "200 a", 1)]
    [InlineData("GET /a/list?[\"a=b\"]", null, null, "200 a=b", 1)]
    [InlineData("GET /a/any", null, null, "200 \"a\"", 1)]
    [InlineData("POST /a/flow", null, null, "202", 1)]
    public async Task Lenient_binding_warns_once_if_strict_binding_would_differ(
        string line,
        string? body,
        string? type,
        string expected,
        int warnings
    )
    {
        using var log = new TestLog();
        await using var host = await WebHost.StartAsync(
            w =>
                w.AddFunction("a/text", (string? text) => text ?? "none")
                    .AddFunction("a/day", (DayOfWeek day) => (int)day)
                    .AddFunction("a/body", ([FromBody] string text) => text)
                    .AddFunction("a/list", (string[] list) => string.Concat(list))
                    .AddFunction("a/any", object () => "a")
                    .AddWorkflow(
                        "a/flow",
                        (WorkflowContext _, int count) => Task.FromResult(count),
                        f => f.Post()
                    ),
            b => b.Logging.AddProvider(log)
        );
        var parts = line.Split(' ');
        var address = new Uri(
            $"{host.Client.BaseAddress}{parts[1][1..]}",
            new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true }
        );
        var ct = TestContext.Current.CancellationToken;

        for (var i = 0; i < 2; i++)
        {
            using var request = new HttpRequestMessage(new(parts[0]), address)
            {
                Content = body is null ? null : WebHost.Content(body, type!),
            };
            using var reply = await host.Client.SendAsync(request, ct);
            Assert.StartsWith(
                expected,
                $"{(int)reply.StatusCode} {await reply.Content.ReadAsStringAsync(ct)}",
                StringComparison.Ordinal
            );
        }

        Assert.Equal(warnings, CountWarnings(log, "StrictBinding"));
    }

    [Fact]
    public async Task Lenient_binding_that_the_host_has_chosen_does_not_warn()
    {
        using var log = new TestLog();
        await using var host = await WebHost.StartAsync(
            w => w.AddFunction("a/f", (string text) => text),
            b => b.Logging.AddProvider(log),
            http: o => o.StrictBinding = false
        );

        Assert.Equal("200 a", $"{await host.PostAsync("/a/f", "a")}");
        Assert.Equal(0, CountWarnings(log, "StrictBinding"));
    }

    [Fact]
    public async Task The_body_limit_of_a_function_replaces_that_of_the_server()
    {
        await using var host = await WebHost.StartAsync(
            w => w.AddFunction("a/f", (byte[] body) => body.Length, f => f.Body(100_000)),
            b => b.WebHost.ConfigureKestrel(kestrel => kestrel.Limits.MaxRequestBodySize = 1_000)
        );

        Assert.Equal("200 2000", $"{await host.PostAsync("/a/f", new('x', 2_000))}");
        Assert.Equal(
            "200 100000",
            $"{await host.PostAsync("/a/f", new('x', 100_000), "Transfer-Encoding: chunked")}"
        );
        Assert.Equal(413, (await host.PostAsync("/a/f", new('x', 100_001))).Status);
    }

    [Theory]
    [InlineData(false, 200)]
    [InlineData(true, 418)]
    public async Task Health_checks_get_cors_and_with_the_option_also_filters(
        bool isSet,
        int status
    )
    {
        await using var host = await WebHost.StartAsync(
            w => w.Configure(o => o.Compatibility.RestrictHealthChecks = isSet),
            b => b.Services.AddCors(),
            app => app.UseCors(),
            conventions: all =>
                all.RequireCors(policy => policy.WithOrigins(Site))
                    .AddEndpointFilter((_, _) => new(Results.StatusCode(418)))
        );

        foreach (var path in (string[])["/health", "/health/live"])
        {
            var reply = await host.SendAsync($"GET {path}", null, $"Origin: {Site}");
            Assert.Equal(
                (status, Site),
                (reply.Status, reply.Headers["Access-Control-Allow-Origin"])
            );
        }
    }

    [Theory]
    [InlineData(Site, true, 200)]
    [InlineData(Site, false, 415)]
    [InlineData("https://other.example", true, 415)]
    public async Task Only_an_origin_that_may_send_credentials_can_pass_json_as_text(
        string origin,
        bool hasCredentials,
        int status
    )
    {
        await using var host = await WebHost.StartAsync(
            w => w.AddFunction("a/f", (List<int> list) => list.Count),
            b =>
            {
                WebHost.AddSignIn(b);
                b.Services.AddCors(o =>
                    o.AddDefaultPolicy(p =>
                        (hasCredentials ? p.AllowCredentials() : p)
                            .WithOrigins(Site)
                            .AllowAnyHeader()
                    )
                );
            },
            app => app.UseCors()
        );
        using var content = WebHost.Content("[1]", "text/plain");

        var reply = await host.SendAsync(
            "POST /a/f",
            content,
            "User: sub=1",
            "Cookie: a=1",
            $"Origin: {origin}"
        );

        Assert.Equal(status, reply.Status);
    }

    [Fact]
    public async Task SkipObjectValidation_validates_only_members()
    {
        await using var host = await WebHost.StartAsync(w =>
            w.Configure(o => o.Compatibility.SkipObjectValidation = true)
                .AddFunction("a/f", (InputTests.Booking booking) => booking)
        );

        Assert.Equal(200, (await host.PostAsync("/a/f", """{"stay":{"from":2,"to":1}}""")).Status);
        Assert.Equal(400, (await host.PostAsync("/a/f", """{"first":{"count":0}}""")).Status);
    }

    [Fact]
    public async Task The_second_level_rejects_only_the_requests_that_its_release_rejected()
    {
        await using var host = await WebHost.StartAsync(
            w =>
                w.UseDefaults("1.1")
                    .AddFunction("a/text", [EnableCors] (string text) => text, f => f.Body(100_000))
                    .AddWorkflow(
                        "a/flow",
                        (WorkflowContext _, int count) => Task.FromResult(count),
                        f => f.Post()
                    ),
            b =>
            {
                b.Configuration["Waverless:SettingOfTheHost"] = "1";
                b.WebHost.ConfigureKestrel(kestrel => kestrel.Limits.MaxRequestBodySize = 1_000);
            }
        );

        Assert.Equal("200 a", $"{await host.PostAsync("/a/text", "a")}");
        Assert.Equal(400, (await host.PostAsync("/a/flow", "")).Status);
        Assert.Equal(413, (await host.PostAsync("/a/text", new('x', 2_000))).Status);
    }

    [Fact]
    public async Task The_second_level_rejects_custom_binding_unless_the_option_is_off()
    {
        await Assert.ThrowsAsync<InvalidOperationException>(() => StartAsync(null));
        await using var host = await StartAsync(false);

        static Task<WebHost> StartAsync(bool? isStrict) =>
            WebHost.StartAsync(w =>
                w.UseDefaults("1.1")
                    .Configure(o => o.Compatibility.StrictStartup = isStrict)
                    .AddFunction("a/f", (Page page) => page.Number)
            );
    }

    private static int CountWarnings(TestLog log, string behavior) =>
        log.Of(LogLevel.Warning)
            .Count(line => line.Contains($"'{behavior}'", StringComparison.Ordinal));

    private sealed record Page(int Number)
    {
        public static ValueTask<Page?> BindAsync(HttpContext _) => new(new Page(1));
    }
}
