using System.ComponentModel;
using System.Diagnostics;

namespace Waverless.Experiments.Networks;

/// <summary>
/// An unnamed Linux network namespace, owned by a child process that exits when its standard input is
/// closed. The kernel therefore removes the namespace and its devices even if this tool is killed.
/// </summary>
internal sealed class NetworkNamespace : IAsyncDisposable
{
    private readonly Process _owner;

    private NetworkNamespace(Process owner) => _owner = owner;

    /// <summary>Id of a process in the namespace.</summary>
    public int ProcessId => _owner.Id;

    /// <summary>File that identifies the namespace.</summary>
    public string Path => $"/proc/{ProcessId}/ns/net";

    /// <summary>Creates a namespace without devices.</summary>
    /// <exception cref="IOException">The namespace could not be created.</exception>
    public static async Task<NetworkNamespace> CreateAsync(CancellationToken ct)
    {
        // The process that owns the namespace ignores Ctrl+C, because the nodes need their network until
        // they have stopped.
        var owner = Start("unshare", "--net", "sh", "-c", "trap '' INT; echo ready; exec cat");
        var created = new NetworkNamespace(owner);
        try
        {
            // Wait for the first line of output. Until then, the process may not have entered the new
            // namespace.
            return await owner.StandardOutput.ReadLineAsync(ct) is not null
                ? created
                : throw new IOException((await owner.StandardError.ReadToEndAsync(ct)).Trim());
        }
        catch
        {
            await created.DisposeAsync();
            throw;
        }
    }

    /// <summary>Runs a command in the namespace.</summary>
    /// <param name="command">Program and arguments, separated by spaces.</param>
    /// <param name="ct">Stops waiting for the command.</param>
    /// <exception cref="IOException">The command failed.</exception>
    public async Task RunAsync(string command, CancellationToken ct)
    {
        using var process = Start("nsenter", [$"--net={Path}", .. command.Split(' ')]);
        var error = await process.StandardError.ReadToEndAsync(ct);
        await process.WaitForExitAsync(ct);
        if (process.ExitCode != 0)
        {
            throw new IOException($"'{command}' failed: {error.Trim()}");
        }
    }

    public async ValueTask DisposeAsync()
    {
        _owner.StandardInput.Close();
        await _owner.WaitForExitAsync();
        _owner.Dispose();
    }

    private static Process Start(string program, params string[] arguments)
    {
        try
        {
            return Process.Start(
                new ProcessStartInfo(program, arguments)
                {
                    RedirectStandardInput = true,
                    RedirectStandardOutput = true,
                    RedirectStandardError = true,
                }
            )!;
        }
        catch (Win32Exception e)
        {
            throw new IOException($"The program '{program}' could not be started", e);
        }
    }
}
