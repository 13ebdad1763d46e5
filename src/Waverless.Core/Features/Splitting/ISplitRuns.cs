using Waverless.Invocations;

namespace Waverless.Splitting;

/// <summary>
/// Starts and follows the runs of functions that <see cref="SplitAttribute">split</see> their input.
/// Thread-safe.
/// </summary>
/// <remarks>
/// Each <c>function</c> is the address of the function that splits, such as <c>index/map</c>. The methods
/// join no transaction. They throw <see cref="InvocationRefusedException"/> if the function does not exist
/// or does not split, if a name is not valid, or if the store is unavailable. In an app with tenants, the
/// methods use the runs of the calling code's tenant. Code across tenants can only list the runs of all.
/// </remarks>
public interface ISplitRuns
{
    /// <summary>Starts a run, and returns when all parts of the input are stored.</summary>
    /// <remarks>
    /// The method waits up to a minute for a partition that is unavailable. If the receiving node is lost,
    /// the run fails after 30 s.
    /// </remarks>
    /// <param name="function">Address of the function.</param>
    /// <param name="input">The input. The first parts run while it is being read.</param>
    /// <param name="name">
    /// Name of the run: 1 to 80 letters, digits or hyphens in ASCII. Null to generate a name.
    /// </param>
    /// <param name="ct">Stops reading the input, which fails the run.</param>
    /// <exception cref="InvocationRefusedException">
    /// <c>Conflict</c>: a run with this name has not ended. With other statuses, the input could not be
    /// split, and the run fails.
    /// </exception>
    ValueTask<SplitRun> StartAsync(
        string function,
        Stream input,
        string? name = null,
        CancellationToken ct = default
    );

    /// <summary>Starts a run for several inputs, or for inputs that are stored.</summary>
    /// <remarks>
    /// If an input is a stream, the method returns when all inputs are split, as for one stream. Otherwise,
    /// it returns when it has listed the sources, and the run survives the loss of any node.
    /// </remarks>
    /// <param name="function">Address of the function.</param>
    /// <param name="inputs">At least one input. Their parts are numbered in this order.</param>
    /// <param name="name">Name of the run, as for one stream. Null to generate a name.</param>
    /// <param name="parameters">
    /// Values that each function of the run receives like query parameters, up to 8 KiB in that encoding.
    /// The names <c>run</c>, <c>source</c> and <c>offset</c> are reserved. Null for none.
    /// </param>
    /// <param name="ct">Stops listing or reading the inputs.</param>
    /// <exception cref="InvocationRefusedException">
    /// <c>NotFound</c>: an input has no source. <c>Conflict</c>: a run with this name has not ended.
    /// <c>Unavailable</c>: a host of release 1.4.0 is running.
    /// </exception>
    ValueTask<SplitRun> StartAsync(
        string function,
        IReadOnlyList<SplitInput> inputs,
        string? name = null,
        IReadOnlyDictionary<string, string>? parameters = null,
        CancellationToken ct = default
    );

    /// <summary>Returns the latest run with a name, or null. An ended run is kept for 7 days.</summary>
    /// <param name="function">Address of the function.</param>
    /// <param name="name">Name of the run.</param>
    /// <param name="ct">Cancels the operation.</param>
    ValueTask<SplitRun?> GetAsync(string function, string name, CancellationToken ct = default);

    /// <summary>Returns the runs of a function in the order of their names.</summary>
    /// <param name="function">Address of the function.</param>
    /// <param name="ct">Cancels the operation.</param>
    IAsyncEnumerable<SplitRun> ListAsync(string function, CancellationToken ct = default);

    /// <summary>Waits until a run with this name exists and has ended, in any state.</summary>
    /// <param name="function">Address of the function.</param>
    /// <param name="name">Name of the run.</param>
    /// <param name="ct">Ends the wait. The run continues.</param>
    ValueTask<SplitRun> WaitAsync(string function, string name, CancellationToken ct = default);

    /// <summary>Opens the result of the latest run with a name: the responses of its last function.</summary>
    /// <remarks>
    /// <para>
    /// The responses follow each other in the order of the shares or parts. If a response does not end with
    /// a line feed, one is added before the next, except for a function that splits by a delimiter or a
    /// record size and that no function gathers. The stream cannot seek.
    /// </para>
    /// <para>
    /// The stream never returns bytes of another run. A read throws <see cref="IOException"/> if a later run
    /// or other code has replaced an output, or if the store is unavailable.
    /// </para>
    /// </remarks>
    /// <param name="function">Address of the function.</param>
    /// <param name="name">Name of the run.</param>
    /// <param name="ct">Cancels the operation.</param>
    /// <exception cref="InvocationRefusedException">
    /// <c>NotFound</c>: no run with this name is kept. <c>Conflict</c>: the run has not succeeded.
    /// </exception>
    ValueTask<Stream> OpenResultAsync(string function, string name, CancellationToken ct = default);

    /// <summary>Requests that a run ends. Returns false if no such run is receiving or running.</summary>
    /// <remarks>
    /// Running invocations are not interrupted, but their responses are discarded. A node that is still
    /// receiving the input stops within 2 s, and removes the parts that it has stored meanwhile.
    /// </remarks>
    /// <param name="function">Address of the function.</param>
    /// <param name="name">Name of the run.</param>
    /// <param name="ct">Cancels the operation.</param>
    ValueTask<bool> CancelAsync(string function, string name, CancellationToken ct = default);
}
