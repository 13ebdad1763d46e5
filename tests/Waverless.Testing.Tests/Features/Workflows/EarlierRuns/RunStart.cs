using System.Text;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Kv;
using Waverless.Workflows;

namespace Waverless.Testing.Workflows;

/// <summary>The first item of a history, which selects the rules of its run.</summary>
public enum RunStart
{
    /// <summary>The start that the node writes.</summary>
    Current,

    /// <summary>A run of release 1.4.0 with declared clean-up.</summary>
    Scoped,

    /// <summary>An earlier run that infers its clean-up, and refuses all lossy values.</summary>
    Strict,

    /// <summary>An earlier run whose steps continue after a cancellation until its next wait.</summary>
    Lenient,

    /// <summary>A run of release 1.1.0, whose cancellation interrupts the running steps.</summary>
    Interrupting,

    /// <summary>A lenient run that accepts all lossy values.</summary>
    Lossy,
}

internal static class RunStarts
{
    /// <summary>Starts a workflow in an app with one partition, and returns the workflow's id.</summary>
    public static async Task<string> StartAsync(
        this RunStart start,
        IServiceProvider services,
        string function,
        string input = "",
        string? id = null
    )
    {
        var workflows = services.GetRequiredService<IWorkflows>();
        if (start == RunStart.Current)
        {
            return await workflows.StartAsync(function, input, new WorkflowOptions { Id = id });
        }

        id ??= Guid.NewGuid().ToString("N");
        var address = function.Split('/');
        var now = services.GetRequiredService<TimeProvider>().GetUtcNow();
        var commit = new Commit();
        commit.Put(
            Encoding.UTF8.GetBytes($"workflow-history/{address[1]}/{id}/\0\0\0\0"),
            RecordOf(start, now, input),
            KeyArea.System
        );
        var engine = services.GetRequiredService<IStorageEngine>();
        Assert.True((await engine.CommitAsync(new(address[0], 0), commit, default)).IsCommitted);

        // The start finds the stored item and only adds the status, so the code needs another message.
        await workflows.StartAsync(function, input, new WorkflowOptions { Id = id });
        Assert.True(await workflows.RetryAsync(function, id));
        return id;
    }

    /// <summary>Returns a history record in which an earlier start waits for the code.</summary>
    private static byte[] RecordOf(RunStart start, DateTimeOffset time, string input)
    {
        const byte Version = 1;
        const byte Started = 32;
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes);
        writer.Write(Version);
        writer.Write(true); // The item is waiting.
        writer.Write(Started);
        writer.Write7BitEncodedInt64(0); // The item has no step.
        writer.Write7BitEncodedInt64(time.ToUnixTimeMilliseconds());
        writer.Write7BitEncodedInt64(0); // The item has no due time.
        writer.Write(NameOf(start));
        writer.Write("/whole");
        writer.Write(JsonSerializer.Serialize(input));
        if (start == RunStart.Scoped)
        {
            writer.Write([1, 0, 0, 0]); // A step without a number, a time and a due time.
            writer.Write("/needs Waverless 1.3");
            writer.Write([0, 0]); // The step has neither a type nor data.
        }

        return bytes.ToArray();
    }

    private static string NameOf(RunStart start) =>
        start switch
        {
            RunStart.Strict or RunStart.Scoped => "/exact/strict",
            RunStart.Lenient => "/partial",
            RunStart.Interrupting => "",
            RunStart.Lossy => "/lossy",
            _ => throw new ArgumentOutOfRangeException(nameof(start)),
        };
}
