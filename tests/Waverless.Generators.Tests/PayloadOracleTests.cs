using System.Collections;
using System.Globalization;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Microsoft.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Hosting;
using Waverless.Invocations;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Testing;
using Waverless.Workflows;

namespace Waverless.Generators;

/// <summary>
/// Values of random types pass through every channel. Each value arrives unchanged, or is refused with the
/// name of the member that would change.
/// </summary>
public sealed class PayloadOracleTests
{
    private const BindingFlags Fields =
        BindingFlags.Instance
        | BindingFlags.Public
        | BindingFlags.NonPublic
        | BindingFlags.DeclaredOnly;

    private interface IShape
    {
        void Add(IWaverlessBuilder waverless);

        Task CheckAsync(WaverlessTestHost host, List<string> faults);
    }

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [DeepRunFact]
    [ExpectsLog(LogId.FunctionThrew)]
    public async Task Random_shapes_arrive_unchanged_or_are_refused()
    {
        var seed = TestSeed.Value;
        var source = new PayloadShapes(seed);
        var assembly = Load(source.Write(DeepRun.Choose(12, 24)));
        var json = (JsonSerializerContext)
            assembly.GetType("OracleJson")!.GetProperty("Default")!.GetValue(null)!;
        var shapes = source
            .Refusals.Select(
                (refusal, number) =>
                    (IShape)
                        Activator.CreateInstance(
                            typeof(Shape<>).MakeGenericType(assembly.GetType($"Shape{number}")!),
                            number,
                            refusal,
                            json
                        )!
            )
            .ToList();
        await using var host = await WaverlessTestHost.StartAsync(
            waverless =>
            {
                waverless.Services.AddSingleton(new List<object>());
                assembly.GetType("Entry")!.GetMethod("Add")!.Invoke(null, [waverless]);
                shapes.ForEach(shape => shape.Add(waverless));
            },
            Ct
        );

        var faults = new List<string>();
        foreach (var shape in shapes)
        {
            await shape.CheckAsync(host, faults);
        }

        Assert.True(faults.Count == 0, $"Seed {seed}:\n{string.Join('\n', faults.Take(20))}");
    }

    private static Assembly Load(string source)
    {
        var path = Path.Combine(AppContext.BaseDirectory, "System.Text.Json.SourceGeneration.dll");
        var json = Assembly
            .LoadFrom(path)
            .GetType("System.Text.Json.SourceGeneration.JsonSourceGenerator")!;
        var input = Compiled.Compile(source);
        Compiled
            .Driver()
            .AddGenerators([
                ((IIncrementalGenerator)Activator.CreateInstance(json)!).AsSourceGenerator(),
            ])
            .RunGeneratorsAndUpdateCompilation(input, out var output, out var findings, Ct);
        Assert.DoesNotContain(findings, one => one.Severity == DiagnosticSeverity.Error);
        using var image = new MemoryStream();
        var result = output.Emit(image, cancellationToken: Ct);
        var errors = result.Diagnostics.Where(one => one.Severity == DiagnosticSeverity.Error);
        Assert.True(result.Success, string.Join('\n', errors.Take(5)));
        return Assembly.Load(image.ToArray());
    }

    /// <summary>Describes all state of a value, including private fields, without a serializer.</summary>
    private static string Dump(object? value) =>
        value switch
        {
            null => "null",
            DateTime time => time.ToString("O", CultureInfo.InvariantCulture),
            IConvertible simple =>
                $"{simple.GetType().Name} {simple.ToString(CultureInfo.InvariantCulture)}",
            IEnumerable items => $"[{string.Join(", ", items.Cast<object?>().Select(Dump))}]"
                + (
                    value.GetType().Namespace is null
                        ? DumpFields(value, value.GetType(), false)
                        : ""
                ),
            _ => $"{value.GetType().Name} {{ {DumpFields(value, value.GetType(), true)} }}",
        };

    private static string DumpFields(object value, Type? type, bool withInherited) =>
        type is null
            ? ""
            : string.Concat(
                type.GetFields(Fields).Select(one => $"{one.Name} = {Dump(one.GetValue(value))}; ")
            ) + DumpFields(value, withInherited ? type.BaseType : null, withInherited);

    /// <param name="number">Number in the names of the shape's type and functions.</param>
    /// <param name="refusal">Member that an error must name. Null if the value must arrive.</param>
    /// <param name="json">Context that contains the type.</param>
    private sealed class Shape<T>(int number, string? refusal, JsonSerializerContext json) : IShape
    {
        private readonly T _value = (T)typeof(T).GetMethod("Sample")!.Invoke(null, null)!;
        private WaverlessTestHost _host = null!;
        private Func<FunctionContext, Task> _inFunction = null!;
        private Func<WorkflowContext, Task> _inWorkflow = null!;

        private IWorkflows Workflows => _host.Services.GetRequiredService<IWorkflows>();

        private IJobs Jobs => _host.Services.GetRequiredService<IJobs>();

        private List<object> Seen => _host.Services.GetRequiredService<List<object>>();

        private static JsonTypeInfo<T> Web =>
            (JsonTypeInfo<T>)JsonSerializerOptions.Web.GetTypeInfo(typeof(T));

        public void Add(IWaverlessBuilder waverless) =>
            waverless
                .AddFunction(
                    $"a/web_echo{number}",
                    (T value, List<object> seen) =>
                    {
                        seen.Add(value!);
                        return value;
                    },
                    f => f.Rpc().OnMessage()
                )
                .AddFunction($"a/sample{number}", () => _value)
                .AddFunction(
                    $"a/run{number}",
                    (FunctionContext context) => _inFunction(context),
                    f => f.Rpc().Sends($"web_echo{number}").Sends($"context_echo{number}")
                )
                .AddWorkflow(
                    $"a/web_flow{number}",
                    (WorkflowContext _, T value) => Task.FromResult(value)
                )
                .AddWorkflow(
                    $"a/steps{number}",
                    (WorkflowContext flow, int _) => _inWorkflow(flow)
                );

        public async Task CheckAsync(WaverlessTestHost host, List<string> faults)
        {
            _host = host;
            var context = (JsonTypeInfo<T>)json.GetTypeInfo(typeof(T))!;
            var channels = WithoutMetadata()
                .Concat(OfClient())
                .Concat(Between("web", Web, "web"))
                .Concat(Between("web", Web, "context"))
                .Concat(Between("context", context, "web"))
                .Concat(Between("context", context, "context"));
            foreach (var (name, send) in channels)
            {
                if (await FindFaultAsync(send) is { } fault)
                {
                    faults.Add($"Shape{number}, {name}: {fault}");
                }
            }
        }

        private async Task<string?> FindFaultAsync(Func<Task<T?>> send)
        {
            try
            {
                var (sent, arrived) = (Dump(_value), Dump(await send()));
                return sent == arrived ? null : $"sent {sent}\n  but received {arrived}";
            }
            catch (Exception failure)
                when (failure
                        is NotSupportedException
                            or InvocationRefusedException
                            or StepFailedException
                )
            {
                var isNamed =
                    refusal is not null
                    && failure.Message.Contains(refusal, StringComparison.OrdinalIgnoreCase);
                return isNamed ? null : failure.Message;
            }
        }

        private (string, Func<Task<T?>>)[] WithoutMetadata() =>
            [
                ("test host", () => _host.Invoke<T>($"a/web_echo{number}", _value, Ct)),
                (
                    "test host with context",
                    () => _host.Invoke<T>($"a/context_echo{number}", _value, Ct)
                ),
                ("result", () => _host.Invoke<T>($"a/sample{number}", ct: Ct)),
                (
                    "call by run-time type",
                    () =>
                        InFunctionAsync(async context =>
                            await context.CallAsync<T>($"a/web_echo{number}", _value)
                        )
                ),
                (
                    "workflow call by run-time type",
                    () => InWorkflowAsync(flow => flow.Call<T>($"a/web_echo{number}", _value))
                ),
            ];

        private IEnumerable<(string, Func<Task<T?>>)> OfClient()
        {
            var type = typeof(T).Assembly.GetType($"Client{number}")!;
            var client = Activator.CreateInstance(type, FunctionCaller.Create(_host.Services));
            foreach (var channel in (string[])["call", "job", "workflow"])
            {
                yield return (
                    $"client's {channel}",
                    () => (Task<T?>)type.GetMethod("SendAsync")!.Invoke(client, [channel, _value])!
                );
            }
        }

        private IEnumerable<(string, Func<Task<T?>>)> Between(
            string sender,
            JsonTypeInfo<T> type,
            string receiver
        )
        {
            var (echo, workflow) = ($"a/{receiver}_echo{number}", $"a/{receiver}_flow{number}");
            var store = _host.Store("a");
            var invoker = _host.Services.GetRequiredService<IFunctionInvoker>();
            (string Name, Func<Task<T?>> Send)[] channels =
            [
                ("host call", async () => await invoker.CallAsync(echo, _value, type, type, Ct)),
                (
                    "function call",
                    () =>
                        InFunctionAsync(async context =>
                            await context.CallAsync(
                                Apps.FunctionAddress.Parse(echo),
                                _value,
                                type,
                                type
                            )
                        )
                ),
                (
                    "host message",
                    () => ReceiveAsync(store.EnqueueJsonAsync(echo, _value, type, ct: Ct).AsTask())
                ),
                (
                    "function message",
                    () =>
                        ReceiveAsync(
                            InFunctionAsync(async context =>
                            {
                                await context.EnqueueJsonAsync(echo, _value, type);
                                return default;
                            })
                        )
                ),
                (
                    "recorded message",
                    async () =>
                    {
                        await ReceiveAsync(
                            store.EnqueueJsonAsync(echo, _value, type, ct: Ct).AsTask()
                        );
                        return _host.Messages[^1].Read<T>();
                    }
                ),
                (
                    "job",
                    async () =>
                    {
                        var id = await Jobs.EnqueueJsonAsync(echo, _value, type, ct: Ct);
                        return (await Jobs.WaitAsync(id, Ct))!.Result!.Value.ReadJson(type);
                    }
                ),
                (
                    "workflow",
                    async () =>
                    {
                        var id = await Workflows.StartAsync(workflow, _value, type, ct: Ct);
                        return (
                            await Workflows.WaitAsync(workflow, id, Ct)
                        )!.Result!.Value.ReadJson(type);
                    }
                ),
                (
                    "step",
                    () =>
                        InWorkflowAsync(async flow =>
                            await flow.Step("step", _ => Task.FromResult(_value), type)
                        )
                ),
                (
                    "workflow call",
                    () => InWorkflowAsync(flow => flow.Call(echo, _value, type, type))
                ),
                (
                    "child workflow",
                    () => InWorkflowAsync(flow => flow.Call(workflow, _value, type, type))
                ),
                (
                    "event",
                    () =>
                        InWorkflowAsync(
                            flow => flow.WaitForEvent<T>("event"),
                            id =>
                                Workflows
                                    .RaiseEventAsync(
                                        $"a/steps{number}",
                                        id,
                                        "event",
                                        _value,
                                        type,
                                        Ct
                                    )
                                    .AsTask()
                        )
                ),
                (
                    "key",
                    async () =>
                    {
                        await store.SetJsonAsync("key", _value, type, Ct);
                        return await store.GetJsonAsync("key", type, Ct);
                    }
                ),
            ];
            return channels.Select(one => ($"{one.Name} from {sender} to {receiver}", one.Send));
        }

        private async Task<T?> ReceiveAsync(Task sending)
        {
            await sending;
            await _host.RunUntilIdleAsync(Ct);
            var received = (T)Seen[^1];
            Seen.Clear();
            return received;
        }

        private async Task<T?> InFunctionAsync(Func<FunctionContext, Task<T?>> code)
        {
            var outcome = default(Task<T?>);
            _inFunction = context => Task.WhenAny(outcome = code(context));
            await _host.Invoke($"a/run{number}", ct: Ct);
            return await outcome!;
        }

        private async Task<T?> InWorkflowAsync(
            Func<WorkflowContext, Task<T?>> code,
            Func<string, Task>? raise = null
        )
        {
            var outcome = default(Task<T?>);
            _inWorkflow = flow => Task.WhenAny(outcome = code(flow));
            var id = await Workflows.StartAsync($"a/steps{number}", 0, ct: Ct);
            await _host.RunUntilIdleAsync(Ct);
            await (raise?.Invoke(id) ?? Task.CompletedTask);
            await Workflows.WaitAsync($"a/steps{number}", id, Ct);
            return await outcome!;
        }
    }
}
