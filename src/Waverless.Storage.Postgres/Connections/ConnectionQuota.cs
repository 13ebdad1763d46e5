using System.Collections.Concurrent;
using System.Data;
using System.Diagnostics;
using Npgsql;
using Waverless.Kv;

namespace Waverless.Storage.Postgres.Connections;

/// <summary>
/// A fixed number of connections for one kind of work, so that no kind can delay another or exhaust
/// the server. Thread-safe.
/// </summary>
/// <remarks>
/// Work that times out is cancelled on the server, and counts until the server has ended it. Its
/// result is never used: a commit that is cancelled while it waits for a standby reports success,
/// although the standby does not have it.
/// </remarks>
/// <param name="source">The pool.</param>
/// <param name="size">Number of connections.</param>
/// <param name="settings">Settings for the statements. Null to use the server's settings.</param>
internal sealed class ConnectionQuota(NpgsqlDataSource source, int size, SessionSettings? settings)
    : IAsyncDisposable
{
    /// <summary>Time after which a connection that ignores its cancellation counts as lost.</summary>
    private static readonly TimeSpan CancelTimeout = TimeSpan.FromSeconds(5);

    private readonly SemaphoreSlim _free = new(size);
    private readonly ConcurrentStack<Session> _idle = new();
    private long _succeeded = Stopwatch.GetTimestamp();
    private volatile bool _isDisposed;

    public int Size => size;

    /// <summary>Time since work last succeeded, or since the quota was created.</summary>
    public TimeSpan TimeSinceSuccess => Stopwatch.GetElapsedTime(Volatile.Read(ref _succeeded));

    /// <summary>
    /// Whether connections stay open between uses. They are then available even if the application
    /// has emptied the pool.
    /// </summary>
    public bool IsKeeping { get; init; }

    /// <summary>
    /// Whether the connections that are kept have the settings for their whole session, and prepare
    /// their statements.
    /// </summary>
    public bool HasSessions { get; init; }

    /// <summary>
    /// Whether work starts once more if its connection breaks before the first response, as one does that
    /// has died in the pool. The first call of all work must then be idempotent.
    /// </summary>
    public bool CanRepeat { get; init; } = true;

    /// <summary>Runs work on a connection.</summary>
    /// <param name="work">The work. It can still be running when this method has failed.</param>
    /// <param name="timeout">Time limit, including the wait for a connection.</param>
    /// <param name="ct">Cancels the work.</param>
    /// <exception cref="StorageException">The database has failed or has not responded.</exception>
    public async Task<T> RunAsync<T>(
        Func<Session, CancellationToken, Task<T>> work,
        TimeSpan timeout,
        CancellationToken ct
    )
    {
        var use = new Use(_free);
        var running = UseAsync(use, work);
        try
        {
            return await running.WaitAsync(timeout, ct).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            var isTimeout = e is TimeoutException && !running.IsFaulted;
            var ending = EndAsync(use, running, isTimeout);
            if (timeout == Timeout.InfiniteTimeSpan)
            {
                // Such work streams data, and must have stopped when the caller continues.
                await ending.ConfigureAwait(false);
                await ((Task)running).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }

            if (!IsFailure(e))
            {
                throw;
            }

            throw Failure(
                isTimeout
                    ? new TimeoutException(
                        $"It has not responded within {timeout.TotalSeconds:0} s."
                    )
                    : e
            );
        }
    }

    /// <summary>Returns whether an exception reports an error of the database or the connection.</summary>
    public static bool IsFailure(Exception e) =>
        e
            is NpgsqlException
                or IOException
                or System.Net.Sockets.SocketException
                or TimeoutException;

    /// <summary>Returns whether a statement has failed because its table or database is missing.</summary>
    public static bool IsDropped(Exception failure) =>
        failure.InnerException
            is PostgresException
            {
                SqlState: PostgresErrorCodes.UndefinedTable or PostgresErrorCodes.InvalidCatalogName
            };

    public static StorageException Failure(Exception e) =>
        new(
            StorageError.Unavailable,
            $"The database cannot be used: {e.Message}"
                + (
                    e is PostgresException { SqlState: PostgresErrorCodes.InvalidCatalogName }
                        ? ". Waverless creates its tables, but not the database. Run CREATE DATABASE, "
                            + "or correct 'Database' in the connection string. "
                            + "If the application creates the "
                            + "database, do so before the first use of Waverless."
                        : ""
                ),
            e
        );

    public ValueTask DisposeAsync()
    {
        _isDisposed = true;
        return CloseIdleAsync();
    }

    private async Task<T> UseAsync<T>(Use use, Func<Session, CancellationToken, Task<T>> work)
    {
        await use.BeginAsync().ConfigureAwait(false);
        Session? session = null;
        try
        {
            T result;
            for (var canRepeat = CanRepeat; ; canRepeat = false)
            {
                var isKept = _idle.TryPop(out session);
                session ??= new(
                    await DataSources.OpenAsync(source, use.Token).ConfigureAwait(false),
                    HasSessions ? null : settings,
                    isPreparing: HasSessions
                );
                try
                {
                    if (HasSessions && !isKept)
                    {
                        await session
                            .ExecuteAsync(use.Token, settings!.ToStatement(isLocal: false))
                            .ConfigureAwait(false);
                    }

                    session.HasResponded = false;
                    result = await work(session, use.Token).ConfigureAwait(false);
                    break;
                }
                catch (NpgsqlException)
                    when (canRepeat
                        && !use.IsCancellationRequested
                        && session
                            is { HasResponded: false, Connection.FullState: ConnectionState.Broken }
                    )
                {
                    await session.Connection.DisposeAsync().ConfigureAwait(false);
                    await ClearAsync().ConfigureAwait(false);
                }
            }

            Volatile.Write(ref _succeeded, Stopwatch.GetTimestamp());
            if (IsKeeping && !use.Token.IsCancellationRequested)
            {
                _idle.Push(session);
                session = null;
            }

            return result;
        }
        catch (Exception e)
        {
            PreparedStatements.ClearPoolIfLost(source, e);

            // The other connections probably lead to the same failed or demoted server.
            await CloseIdleAsync().ConfigureAwait(false);
            throw;
        }
        finally
        {
            try
            {
                if (session is not null)
                {
                    await session.Connection.DisposeAsync().ConfigureAwait(false);
                }

                if (_isDisposed)
                {
                    await CloseIdleAsync().ConfigureAwait(false);
                }
            }
            finally
            {
                use.End();
            }
        }
    }

    /// <summary>Cancels work whose caller has stopped waiting. Never fails.</summary>
    private async Task EndAsync(Use use, Task running, bool isTimeout)
    {
        // Npgsql sends the cancellation synchronously, which can take as long as a connection attempt.
        var all = Task.WhenAll(
            running,
            use.CancelAsync(),
            isTimeout ? ClearAsync() : Task.CompletedTask
        );
        await all.WaitAsync(CancelTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        use.End();

        // The caller has already received an exception for this work.
        await all.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>
    /// Closes all unused connections, because the network may be dropping their packets too.
    /// </summary>
    private async Task ClearAsync()
    {
        await CloseIdleAsync().ConfigureAwait(false);
        source.Clear();
    }

    private async ValueTask CloseIdleAsync()
    {
        while (_idle.TryPop(out var session))
        {
            await session.Connection.DisposeAsync().ConfigureAwait(false);
        }
    }

    /// <summary>One use of a connection. The source has no timer, so it needs no disposal.</summary>
    private sealed class Use(SemaphoreSlim free) : CancellationTokenSource
    {
        private int _isCounted;

        public async ValueTask BeginAsync()
        {
            await free.WaitAsync(Token).ConfigureAwait(false);
            Volatile.Write(ref _isCounted, 1);
        }

        public void End()
        {
            if (Interlocked.Exchange(ref _isCounted, 0) == 1)
            {
                free.Release();
            }
        }
    }
}
