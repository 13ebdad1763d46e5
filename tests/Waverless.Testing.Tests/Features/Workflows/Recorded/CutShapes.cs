using Microsoft.Extensions.DependencyInjection;
using Waverless.Workflows;

#pragma warning disable WVL026 // The shapes include the mistakes that releases accepted.

namespace Waverless.Testing.Workflows;

/// <summary>The code of <see cref="CutHistories"/>. Recorded histories depend on each line.</summary>
/// <param name="flow">The workflow.</param>
/// <param name="record">Receives the name of each step that runs.</param>
/// <param name="declare">Declares clean-up. Null for the code that a release has run.</param>
internal sealed class CutShapes(
    WorkflowContext flow,
    Action<string> record,
    Func<Func<Task>, Task>? declare
) : IAsyncDisposable
{
    public static Dictionary<string, Func<CutShapes, Task>> All { get; } =
        new()
        {
            ["saga"] = shapes => shapes.WorkAsync(),
            ["finally"] = shapes => shapes.FinallyAsync(shapes.WorkAsync),
            ["rethrow"] = shapes => shapes.RethrowAsync(),
            ["using"] = shapes => shapes.UsingAsync(),
            ["swallow"] = shapes => shapes.SwallowAsync(),
            ["result"] = shapes => shapes.ResultAsync(),
            ["bug"] = shapes => shapes.FinallyAsync(shapes.FailAsync),
            ["parent"] = shapes => shapes.FinallyAsync(shapes.CallChild),
            ["parallel"] = shapes => Task.WhenAll(shapes.UsingAsync(), shapes.SideAsync()),
#if !RELEASE_1_0_0
            ["race"] = shapes => shapes.RaceAsync(),
#endif
        };

    public async Task WorkAsync()
    {
        await Step("reserve");
        flow.OnFailure(() => Step("unreserve"));
        await flow.WaitForEvent("go");
        await Step("charge", seconds: 2.5);
        flow.OnFailure(async () =>
        {
            await flow.WaitForEvent("go");
            await Step("refund");
        });
        await flow.WaitForEvent("go");
        await Step("ship");
    }

    public async ValueTask DisposeAsync() => await Cleanup(() => Step("unlock"));

    private Task Cleanup(Func<Task> code) => declare is null ? code() : declare(code);

    private Task CallChild() => flow.Call("app/child", flow.Id);

    private Task<bool> Step(string name, double seconds = 0) =>
        flow.Step(
            name,
            async () =>
            {
                record(name);
                var time = flow.Services.GetRequiredService<TimeProvider>();
                await Task.Delay(TimeSpan.FromSeconds(seconds), time);
                return true;
            }
        );

    private async Task FinallyAsync(Func<Task> work)
    {
        try
        {
            await work();
        }
        finally
        {
            // A user who declares clean-up also moves it into another asynchronous method.
            if (declare is null)
            {
                await Step("release");
                await flow.WaitForEvent("go");
                await flow.Call("app/notify", flow.Id);
            }
            else
            {
                await declare(async () =>
                {
                    await Step("release");
                    await flow.WaitForEvent("go");
                    await flow.Call("app/notify", flow.Id);
                });
            }
        }

        await Step("next");
    }

    private async Task RethrowAsync()
    {
        try
        {
            await WorkAsync();
        }
        catch (OperationCanceledException)
        {
            await Cleanup(() => Step("apologize"));
            await Cleanup(() => flow.WaitForEvent("go"));
            throw;
        }
    }

    private async Task UsingAsync()
    {
        await using var held = this;
        await WorkAsync();
    }

    private async Task SwallowAsync()
    {
        try
        {
            await WorkAsync();
        }
        catch (OperationCanceledException)
        {
            await Cleanup(() => Step("goodbye"));
        }

        await Step("next");
    }

    private async Task ResultAsync()
    {
        try
        {
            await WorkAsync();
        }
        catch (OperationCanceledException)
        {
            await flow.WaitForEvent("go");
            if (!await Step("recharge"))
            {
                throw;
            }
        }
    }

    private async Task FailAsync()
    {
        await WorkAsync();
        throw new InvalidOperationException();
    }

    private async Task SideAsync()
    {
        try
        {
            await flow.WaitForEvent("stop");
        }
        finally
        {
            await Cleanup(() => Step("close"));
        }
    }

#if !RELEASE_1_0_0
    private async Task RaceAsync()
    {
        await flow.Race(() => FinallyAsync(WorkAsync), () => flow.WaitForEvent("stop"));
        await Step("decided");
    }
#endif
}
