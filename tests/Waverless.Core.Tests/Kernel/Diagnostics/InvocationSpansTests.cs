using System.Diagnostics;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Simulation;
using Waverless.Simulation.Clusters;

namespace Waverless.Diagnostics;

/// <summary>
/// A call and everything that it triggers are one trace, as described in docs/guides/telemetry.md.
/// </summary>
public sealed class InvocationSpansTests
{
    [Fact]
    public void Key_events_messages_and_calls_of_a_cascade_form_nested_spans()
    {
        var sim = new Sim();
        sim.App("shop")
            .Function("order", f => f.Post().Writes("order_{}"), c => c.SetAsync("order_1", "tea"))
            .Function(
                "confirm",
                f => f.OnSet("order_{}").Sends("shop/ship"),
                call => call.CommitAsync(new KvBatch().Enqueue("ship", "1"u8))
            )
            .Function("ship", f => f.OnMessage(), call => call.CallAsync("shop/weigh"))
            .Function("weigh", f => f.Rpc(), _ => throw new InvalidOperationException("too heavy"));
        using var spans = new Spans();

        sim.Run(async () =>
        {
            var node = await sim.BootAsync();
            await node.Node.Invoker.InvokeAsync(
                new InvocationRequest("shop/order") { Trace = spans.Root, WaitForCascade = true }
            );
        });

        Assert.Equal(
            """
            Internal shop/order
              Consumer shop/confirm
                Consumer process shop/ship
                  Internal shop/weigh

            """,
            spans.Tree()
        );
        var confirm = spans["shop/confirm"];
        Assert.Equal("datasource", confirm.GetTagItem("faas.trigger"));
        Assert.Equal("shop", confirm.GetTagItem("faas.document.collection"));
        Assert.Equal("order_1", confirm.GetTagItem("faas.document.name"));
        Assert.Equal("edit", confirm.GetTagItem("faas.document.operation"));
        var ship = spans["process shop/ship"];
        Assert.Equal("pubsub", ship.GetTagItem("faas.trigger"));
        Assert.Equal("waverless", ship.GetTagItem("messaging.system"));
        Assert.Equal("shop/ship", ship.GetTagItem("messaging.destination.name"));
        Assert.NotNull(ship.GetTagItem("messaging.message.id"));
        var weigh = spans["shop/weigh"];
        Assert.Equal(ActivityStatusCode.Error, weigh.Status);
        Assert.Equal("Failed", weigh.GetTagItem("error.type"));
        Assert.All(spans.All, span => Assert.Equal("acme=1", span.TraceStateString));
    }

    [Fact]
    public void The_span_of_a_batch_links_to_the_spans_that_triggered_its_events()
    {
        var sim = new Sim();
        var many = InvocationSpans.LinksMax + 2;
        sim.App("log")
            .Function(
                "add",
                f => f.Post().Rpc().Writes("line_{}"),
                call => call.SetAsync($"line_{call.Text}", "x")
            )
            .Function(
                "all",
                f => f.Post(),
                async call =>
                {
                    for (var i = 0; i < many; i++)
                    {
                        await call.CallAsync("log/add", $"{i}");
                    }
                }
            )
            .Function(
                "pack",
                f => f.OnSet("line_{}").Batch(many, TimeSpan.FromSeconds(1)),
                _ => Task.CompletedTask
            );
        using var spans = new Spans();

        sim.Run(async () =>
        {
            var node = await sim.BootAsync();
            await node.Node.Invoker.InvokeAsync(
                new InvocationRequest("log/all") { Trace = spans.Root, WaitForCascade = false }
            );
            await node.DrainedAsync("log");
        });

        var pack = spans["log/pack"];
        Assert.Equal(many, pack.GetTagItem("messaging.batch.message_count"));
        Assert.Equal(InvocationSpans.LinksMax, pack.Links.Count());
        Assert.All(pack.Links, link => Assert.Equal(spans.Root.TraceId, link.Context.TraceId));
        Assert.DoesNotContain(pack.Links, link => link.Context.SpanId == pack.ParentSpanId);
    }

    [Fact]
    public void A_remote_call_has_a_client_span_and_a_server_span()
    {
        var sim = new ClusterSim();
        sim.App("far")
            .Function("note", f => f.Writes("note"), call => call.SetAsync("note", "x"))
            .Function("seen", f => f.OnSet("note"), _ => Task.CompletedTask);
        using var spans = new Spans();

        sim.Run(async () =>
        {
            var home = sim.OwnerOf("far");
            var other = sim.Nodes.Values.First(node => node.Id != home);
            await other.On(async () =>
                await other.Node.Invoker.InvokeAsync(
                    new InvocationRequest("far/note") { Trace = spans.Root, WaitForCascade = true }
                )
            );
            await sim.UntilAsync(() => sim.Attempts.Count == 2);
            await sim.DrainedAsync();
            Assert.Equal(
                """
                Client far/note
                  Server far/note
                    Consumer far/seen

                """,
                spans.Tree()
            );
            Assert.Equal(home, spans["far/seen"].GetTagItem("waverless.node.id"));
            Assert.All(spans.All, span => Assert.Equal("acme=1", span.TraceStateString));
        });
    }

    [Fact]
    public void An_event_does_not_inherit_the_ambient_activity_of_the_writer()
    {
        var sim = new Sim();
        var seen = new Activity("none");
        sim.App("quiet")
            .Function(
                "heard",
                f => f.OnSet("{}"),
                _ =>
                {
                    seen = Activity.Current;
                    return Task.CompletedTask;
                }
            );

        sim.Run(async () =>
        {
            var node = await sim.BootAsync();
            using var stray = new Activity("stray").Start();
            await node.Store("quiet").SetTextAsync("key", "x");
            await node.DrainedAsync("quiet");
        });

        Assert.Null(seen);
    }
}
