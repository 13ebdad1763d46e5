using System.Collections.Concurrent;
using System.Globalization;
using System.Security.Claims;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.Hosting;
using Waverless.Invocations;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Runtime.Managed;
using Waverless.Tenancy;
using Waverless.Timers;
using Waverless.Workflows;

namespace Waverless.AspNetCore.Functions;

/// <summary>
/// An app that passes a route such as <c>call.timer.ID</c> through each of its ways to start work.
/// </summary>
internal sealed class ContextRelay(bool isAmbient, bool usesTenants = false) : IStartupFilter
{
    public static readonly string[] Injected =
    [
        "invoker",
        "store",
        "write",
        "jobs",
        "timers",
        "workflows",
    ];

    public static readonly string[] Ways =
    [
        .. Injected,
        "call",
        "message",
        "delay",
        "debounce",
        "key",
        "batch",
        "job",
        "then",
        "timer",
        "flow",
        "step",
        "child",
        "dead",
    ];

    /// <summary>The context with which each route has ended, by its id.</summary>
    public ConcurrentDictionary<string, string> Arrived { get; } = new();

    public static string Expected(string tenant) => $"{tenant} user-{tenant} für {tenant} de-CH";

    public void Add(IWaverlessBuilder waverless)
    {
        waverless
            .Services.AddScoped(scope => new RelayTenant(
                isAmbient,
                scope.GetService<ICurrentTenant>()
            ))
            .AddSingleton<IStartupFilter>(this);
        var moment = TimeSpan.FromMilliseconds(5);
        _ = usesTenants
            ? waverless.UseTenants(tenants => tenants.FromHeader("Tenant"))
            : waverless.CarryScoped<RelayTenant>(
                "tenant",
                tenant => tenant.Id,
                (tenant, id) => tenant.Id = id
            );
        waverless
            .UseWorkHeaders(
                (scope, headers) =>
                {
                    if (scope.GetRequiredService<RelayTenant>().Origin is { } origin)
                    {
                        headers["Origin"] = origin;
                    }
                }
            )
            .AddFunction(
                "a/hop",
                (byte[] route, FunctionContext c) =>
                    HopAsync(Encoding.UTF8.GetString(route).Trim('"'), c),
                f => Allow(f.Post().Rpc().OnMessage())
            )
            .AddFunction("a/echo", (string route) => route, f => f.OnMessage())
            .AddFunction(
                "a/key",
                async (FunctionContext c) =>
                    await HopAsync(
                        Encoding.UTF8.GetString(Convert.FromHexString($"{c.Events[0].Key}"[2..])),
                        c
                    ),
                f => Allow(f.OnSet("k_{}"))
            )
            .AddFunction(
                "a/batch",
                (FunctionContext c) =>
                    c.ForEachAsync(async one =>
                        await HopAsync(Encoding.UTF8.GetString(one.Payload.Span), c)
                    ),
                f => Allow(f.OnMessage().Batch(10, moment))
            )
            .AddFunction(
                "a/fail",
                void (string route) => throw new IOException(route),
                f => f.OnMessage().Retry(1)
            )
            .AddFunction(
                "a/dead",
                async (FunctionContext c) => await HopAsync(c.GetFailedEvent().Text, c),
                f => Allow(f.OnDeadLetter("fail"))
            )
            .AddWorkflow(
                "a/flow",
                async (WorkflowContext flow, string route) =>
                {
                    await flow.Sleep(moment);
                    await flow.Call("a/hop", route);
                }
            )
            .AddWorkflow(
                "a/child",
                async (WorkflowContext flow, string route) => await flow.Call("a/flow", route)
            )
            .AddWorkflow(
                "a/step",
                async (WorkflowContext flow, string route) =>
                {
                    await flow.Sleep(moment);
                    await flow.Step(
                        "send",
                        async () =>
                        {
                            Assert.Equal(
                                flow.CallerId,
                                $"user-{flow.Services.GetRequiredService<RelayTenant>().Id}"
                            );
                            await InjectAsync("jobs", route, flow.Services);
                        }
                    );
                }
            );

        static void Allow(FunctionBuilder function) =>
            Array.ForEach(
                ["hop", "echo", "batch", "fail", "flow", "step", "child"],
                name => function.Sends(name).Writes("k_{}")
            );
    }

    /// <summary>
    /// Signs in each request, and adds the host's own endpoints <c>/own</c> and <c>/singleton</c>.
    /// </summary>
    public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) =>
        app =>
            next(
                app.Use(
                    async (http, rest) =>
                    {
                        if ((string?)http.Request.Headers["Tenant"] is { } id)
                        {
                            var tenant = http.RequestServices.GetRequiredService<RelayTenant>();
                            (tenant.Id, tenant.Origin) = (id, $"für {id}");
                            http.User = new(new ClaimsIdentity([new("sub", $"user-{id}")], "test"));
                            CultureInfo.CurrentCulture = new("de-CH");
                        }

                        await (
                            http.Request.Path.Value!.Split('/') switch
                            {
                                [_, "own", var way, var route] => InjectAsync(
                                    way,
                                    route,
                                    http.RequestServices
                                ),
                                [_, "singleton", var way, var route] => InjectAsync(
                                    way,
                                    route,
                                    app.ApplicationServices
                                ),
                                _ => rest(http),
                            }
                        );
                    }
                )
            );

    public static Task InjectAsync(string way, string route, IServiceProvider services) =>
        way switch
        {
            "invoker" => services
                .GetRequiredService<IFunctionInvoker>()
                .InvokeAsync(new InvocationRequest("a/hop", Payload.FromText(route)))
                .AsTask(),
            "store" => services
                .GetRequiredKeyedService<IKvStore>("a")
                .EnqueueTextAsync("hop", route)
                .AsTask(),
            "write" => services
                .GetRequiredKeyedService<IKvStore>("a")
                .SetTextAsync(KeyOf(route), "")
                .AsTask(),
            "jobs" => services
                .GetRequiredService<IJobs>()
                .EnqueueTextAsync("a/hop", route)
                .AsTask(),
            "timers" => services
                .GetRequiredKeyedService<ITimers>("a")
                .SetAsync(TimerOf(route))
                .AsTask(),
            _ => services.GetRequiredService<IWorkflows>().StartAsync("a/flow", route).AsTask(),
        };

    private static string KeyOf(string route) =>
        $"k_{Convert.ToHexString(Encoding.UTF8.GetBytes(route))}";

    private static NamedTimer TimerOf(string route) =>
        new NamedTimer(route, "hop", FunctionTimer.Once(TimeProvider.System.GetUtcNow())).WithText(
            route
        );

    private async Task HopAsync(string route, FunctionContext c)
    {
        await Task.Yield();
        if (route.Split('.', 2) is not [var way, var rest])
        {
            var tenant = c.Services.GetRequiredService<RelayTenant>().Id;
            Arrived[route] =
                $"{tenant} {c.CallerId} {c.Headers.GetValueOrDefault("origin")} {CultureInfo.CurrentCulture}";
            return;
        }

        await (
            way switch
            {
                "call" => c.CallAsync("a/hop", Payload.FromText(rest)).AsTask(),
                "message" => c.EnqueueTextAsync("hop", rest).AsTask(),
                "delay" => c.EnqueueTextAsync(
                        "hop",
                        rest,
                        new MessageOptions { Delay = TimeSpan.FromMilliseconds(5) }
                    )
                    .AsTask(),
                "debounce" => c.EnqueueTextAsync(
                        "hop",
                        rest,
                        new MessageOptions { Debounce = Debounce.AtMostOneWaiting(rest) }
                    )
                    .AsTask(),
                "key" => c.SetTextAsync(KeyOf(rest), "").AsTask(),
                "batch" => c.EnqueueTextAsync("batch", rest).AsTask(),
                "dead" => c.EnqueueTextAsync("fail", rest).AsTask(),
                "job" => c.EnqueueTextJobAsync("hop", rest).AsTask(),
                "then" => c.EnqueueTextJobAsync("echo", rest, new JobOptions { Then = "hop" })
                    .AsTask(),
                "timer" => c.SetTimerAsync(TimerOf(rest)).AsTask(),
                "flow" or "step" or "child" => c.StartWorkflowAsync($"a/{way}", rest).AsTask(),
                _ => InjectAsync(way, rest, c.Services),
            }
        );
    }
}

/// <summary>
/// Keeps the tenant in the scope, or in an <see cref="AsyncLocal{T}"/> as some libraries do.
/// </summary>
internal sealed class RelayTenant(bool isAmbient, ICurrentTenant? current = null)
{
    private static readonly AsyncLocal<string?> Ambient = new();

    public string? Id
    {
        get => current?.Id ?? (isAmbient ? Ambient.Value : field);
        set => _ = isAmbient ? Ambient.Value = value : field = value;
    }

    /// <summary>Set only in the scope of a request.</summary>
    public string? Origin { get; set; }
}
