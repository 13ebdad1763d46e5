using System.Text;
using Waverless.Kv;

namespace Waverless.Workflows;

/// <summary>Passes the operations of a generated program to the engine.</summary>
internal sealed class EngineFlow(WorkflowContext flow, EngineCase host) : IProgramFlow
{
    public Task Request(Statement statement, string id) =>
        statement.Kind switch
        {
            StatementKind.Call => flow.Call<int>("work", id),
            StatementKind.Child => flow.Call<int>("flow", id),
            StatementKind.Sleep => flow.SleepUntil(host.DueTimeOf(id)),
            StatementKind.Wait => flow.WaitForEvent<int?>(
                statement.EventName,
                host.DueTimeOf(id) - flow.Now
            ),
            _ => flow.Step(
                $"{statement.Number}",
                ct => host.AttemptAsync(id, ct),
                new() { Interruptible = statement.Kind == StatementKind.InterruptibleStep }
            ),
        };

    public void Send(Statement statement, string id)
    {
        if (statement.Kind == StatementKind.Write)
        {
            flow.Write(new KvBatch().Enqueue("app/note", Encoding.UTF8.GetBytes(id)));
        }
        else
        {
            flow.StartDetached("detached", id);
        }
    }

    public Task<int> Race(Func<IProgramFlow, Task<int>>[] branches, bool returnsResult)
    {
        var bound = Array.ConvertAll(branches, Bind);
        return returnsResult ? flow.RaceForResult(bound) : flow.Race([.. bound]);
    }

    public Task<int> Cleanup(Func<IProgramFlow, Task<int>> code) => flow.Cleanup(Bind(code));

    public void OnFailure(Func<IProgramFlow, Task<int>> code) => flow.OnFailure(Bind(code));

    private Func<Task<int>> Bind(Func<IProgramFlow, Task<int>> code) => () => code(this);
}
