using System.Buffers;
using System.Text;
using System.Text.Json;
using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Runtime;
using Waverless.Runtime.Managed;
using Waverless.Simulation;
using Waverless.Simulation.Clusters;

namespace Waverless.Workflows;

/// <summary>Runs the script of a case on a simulated node, and collects the facts.</summary>
internal sealed class EngineCase(int seed, CaseScript script)
{
    private const string Function = "app/flow";

    private readonly Sim _sim = new(seed);
    private readonly CaseFacts _facts = new();
    private readonly HashSet<string> _fixedBugs = [];
    private readonly Dictionary<string, (string Id, Func<bool> HasEnded)> _runs = [];
    private readonly Dictionary<string, (int Boot, TaskCompletionSource<Move> End)> _attempts = [];
    private SimNode _node = null!;
    private DateTimeOffset _start;

    private NodeWorkflows Workflows => _node.Node.Workflows;

    public CaseFacts Run()
    {
        _sim.Run(async () =>
        {
            await BootAsync();
            _start = _sim.Time.GetUtcNow();

            // The idle ticks at the end would show a retry that must not happen.
            for (
                ;
                _facts.Tick
                    < Math.Min(script.Moves.Count + CaseScript.RetryTicks, CaseScript.TicksMax);
                _facts.Tick++
            )
            {
                await DelayUntilAsync(_facts.Tick * CaseScript.TickMs);
                await ApplyAsync(script.Moves.ElementAtOrDefault(_facts.Tick));
                await DelayUntilAsync(((_facts.Tick + 1) * CaseScript.TickMs) - 1);
                await ReadStatesAsync();
            }
        });
        return _facts;
    }

    public DateTimeOffset DueTimeOf(string wait) =>
        _start.AddMilliseconds(script.DueMs.GetValueOrDefault(wait, int.MaxValue));

    /// <summary>Runs an attempt of a step or call until a move ends the attempt.</summary>
    public async Task<int> AttemptAsync(string id, CancellationToken ct)
    {
        // A crash repeats the running attempts.
        if (!_attempts.TryGetValue(id, out var running) || running.Boot == _node.Boot)
        {
            _facts.AddAttempt(id);
        }

        using var registration = ct.Register(() => _facts.AddInterruption(id));
        if (!script.Immediate.TryGetValue(id, out var end))
        {
            running = _attempts[id] = (_node.Boot, new());
            end = await running.End.Task;
        }

        return end.Kind switch
        {
            MoveKind.Return => end.Value,
            MoveKind.Fail => throw new StepFailedException(id),
            _ => throw (
                ct.IsCancellationRequested
                    ? new OperationCanceledException(ct)
                    : new IOException(id)
            ),
        };
    }

    private static FunctionBuilder WithRetries(FunctionBuilder function)
    {
        var delay = TimeSpan.FromMilliseconds(CaseScript.RetryTicks * CaseScript.TickMs);
        return function
            .Timeout(TimeSpan.FromMinutes(15))
            .Retry(CaseScript.AttemptsMax, delay, delay, RetryJitter.None);
    }

    private static string TextOf(ReadOnlySpan<byte> json) =>
        Encoding.UTF8.GetString(json).Trim('"');

    private static InvocationResult ResultOf(int value) =>
        InvocationResult.Completed(JsonSerializer.SerializeToUtf8Bytes(value), "application/json");

    private async Task BootAsync()
    {
        // A run is always cached, cached when its history has grown, or replayed in each turn.
        int[] cachedFrom = [0, 12, int.MaxValue];
        var turn = WorkflowFunction
            .Create(
                Function,
                RunAsync,
                f => f.FailsOn<InvalidDataException>(),
                cachedFrom[seed % cachedFrom.Length]
            )
            .Bind(null)
            .Handler;
        FunctionRegistration[] functions =
        [
            FunctionRegistration.ForContext(
                Function,
                context => TurnAsync(context, turn),
                f => WithRetries(f.Workflow()).Sends("note")
            ),
            WorkflowFunction.Create("app/detached", DetachedAsync, null),
            FunctionRegistration.ForContext("app/work", WorkAsync, f => WithRetries(f.OnMessage())),
            FunctionRegistration.ForContext(
                "app/note",
                async context =>
                {
                    await DeliverAsync(context.Payload.Bytes.ToArray());
                    return InvocationResult.Completed();
                },
                f => f.OnMessage()
            ),
        ];
        _node?.Crash();
        _node = await _sim.BootAsync(new ManagedFunctions(functions, _ => 1));
    }

    private async Task ApplyAsync(Move? move)
    {
        var id = _runs.GetValueOrDefault(move?.Target ?? "").Id ?? "unknown";
        switch (move?.Kind)
        {
            case MoveKind.Start:
                await Workflows.StartAsync(Function, move.Target);
                break;
            case MoveKind.Return
            or MoveKind.Throw
            or MoveKind.Fail when _attempts.Remove(move.Target, out var attempt):
                attempt.End.SetResult(move);
                break;
            case MoveKind.Raise:
                await Workflows.RaiseEventAsync(Function, id, move.Detail, move.Value);
                break;
            case MoveKind.Cancel:
                await Workflows.CancelAsync(Function, id);
                break;
            case MoveKind.Fix:
                _fixedBugs.Add(move.Detail);
                await Workflows.RetryAsync(Function, id);
                break;
            case MoveKind.Crash:
                await BootAsync();
                break;
        }
    }

    private async Task ReadStatesAsync()
    {
        foreach (var (name, (id, _)) in _runs.ToList())
        {
            var status = (await Workflows.FindAsync(Function, id))!;
            _facts.SetState(name, status.State);
            if (status.HasEnded)
            {
                _facts.AddEnd(name, status.Result?.ReadJson<int>(), status.RefusedSteps);
            }
        }
    }

    private Task DelayUntilAsync(int milliseconds) =>
        _sim.DelayAsync(
            Math.Max(0, milliseconds - (int)(_sim.Time.GetUtcNow() - _start).TotalMilliseconds)
        );

    /// <summary>Delays the last commit of a child, so that children respond in the script's order.</summary>
    private async ValueTask<InvocationResult> TurnAsync(
        FunctionContext context,
        FunctionHandler turn
    )
    {
        var id = TextOf(context.Call.Event!.OrderingKey.Span);
        var result = await turn(context);
        if (_runs.FirstOrDefault(run => run.Value.Id == id && run.Value.HasEnded()).Key is { } name)
        {
            await DelayUntilAsync(script.DueMs.GetValueOrDefault(name));
        }

        return result;
    }

    private async Task<InvocationResult> RunAsync(WorkflowContext flow, ReadOnlyMemory<byte> input)
    {
        var (name, run) = (TextOf(input.Span), flow.Turn.Run);
        _runs[name] = (flow.Id, () => run.HasEnded);
        var code = new ProgramCode(name, _fixedBugs, _facts.Observe);
        return ResultOf(
            await code.RunAsync(
                new EngineFlow(flow, this),
                script.Programs.GetValueOrDefault(name, [])
            )
        );
    }

    private async Task<InvocationResult> DetachedAsync(
        WorkflowContext flow,
        ReadOnlyMemory<byte> input
    )
    {
        await flow.Step("note", () => DeliverAsync(input.Span));
        return InvocationResult.Completed();
    }

    private async ValueTask<InvocationResult> WorkAsync(FunctionContext context)
    {
        try
        {
            return ResultOf(
                await AttemptAsync(
                    TextOf(context.Payload.Bytes.ToArray()),
                    context.CancellationToken
                )
            );
        }
        catch (StepFailedException failure)
        {
            return seed % 2 == 0
                ? InvocationResult.Fail(InvocationStatus.BadPayload, failure.Message)
                : InvocationResult.Completed() with
                {
                    Head = new(409, []),
                };
        }
    }

    private Task DeliverAsync(ReadOnlySpan<byte> id)
    {
        _facts.AddDelivery(TextOf(id));
        return Task.CompletedTask;
    }
}
