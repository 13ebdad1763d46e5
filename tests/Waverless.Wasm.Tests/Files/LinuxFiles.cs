using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using Waverless.Wasm.Wasi;

namespace Waverless.Wasm.Files;

/// <summary>Runs the commands of <see cref="FileGuest"/> in a folder of the real file system.</summary>
internal sealed class LinuxFiles(string root) : IDisposable
{
    private readonly int[] _slots = [-1, -1, -1, -1];
    private readonly byte[] _data = new byte[1 << 16];

    internal bool IsFolder(string path) => Access(PathOf(path + "/"), 0) == 0;

    internal string Run(string command)
    {
        var words = command.Split(' ');
        var result = words[0] switch
        {
            "open" => Math.Min(
                0,
                Slot() = Open(PathOf(words[2]), FlagsOf(words[3]), 0b110_000_000)
            ),
            "close" => Close(Interlocked.Exchange(ref Slot(), -1)),
            "write" => Write(
                Slot(),
                [.. Enumerable.Range(Number(2), Number(2)).Select(n => (byte)(n % 251))],
                Number(2)
            ),
            "read" => Checksum(Read(Slot(), _data, Number(2))),
            "pread" => Checksum(Pread(Slot(), _data, Number(2), Number(3))),
            "seek" => Lseek(Slot(), Number(2), Number(3)),
            "resize" => Ftruncate(Slot(), Number(2)),
            "mkdir" => Mkdir(PathOf(words[1]), 0b111_000_000),
            "rmdir" => Rmdir(PathOf(words[1])),
            "unlink" => Unlink(PathOf(words[1])),
            "rename" => Rename(PathOf(words[1]), PathOf(words[2])),
            "link" => Link(PathOf(words[1]), PathOf(words[2])),
            "symlink" => Symlink(Encoding.UTF8.GetBytes(words[1] + '\0'), PathOf(words[2])),
            "readlink" => Checksum(Readlink(PathOf(words[1]), _data, _data.Length)),
            _ => Access(PathOf(words[1]), 0),
        };
        return (result < 0 ? -(int)LastError() : result).ToString(CultureInfo.InvariantCulture);

        int Number(int index) => int.Parse(words[index], CultureInfo.InvariantCulture);
        ref int Slot() => ref _slots[Number(1)];
    }

    public void Dispose() => Array.ForEach(_slots, file => _ = Close(file));

    private static int FlagsOf(string mode) =>
        (
            !mode.Contains('w') ? 0
            : mode.Contains('r') ? 2
            : 1
        )
        + mode.Sum(letter =>
            letter switch
            {
                'c' => 64,
                'x' => 128,
                't' => 512,
                'a' => 1_024,
                _ => 0,
            }
        );

    private static WasiErrno LastError() =>
        Marshal.GetLastPInvokeError() switch
        {
            1 => WasiErrno.NotPermitted,
            2 => WasiErrno.NotFound,
            9 => WasiErrno.BadDescriptor,
            16 => WasiErrno.Busy,
            17 => WasiErrno.Exists,
            20 => WasiErrno.NotDirectory,
            21 => WasiErrno.IsDirectory,
            22 => WasiErrno.InvalidArgument,
            39 => WasiErrno.NotEmpty,
            40 => WasiErrno.Loop,
            var other => throw new IOException($"Unexpected errno {other}."),
        };

    private byte[] PathOf(string path) => Encoding.UTF8.GetBytes($"{root}/{path}\0");

    private long Checksum(long count) =>
        count < 0
            ? -1
            : _data.Take((int)count).Aggregate((uint)count, (sum, next) => (sum * 31) + next);

    [DllImport("libc", EntryPoint = "open", SetLastError = true)]
    private static extern int Open(byte[] path, int flags, int mode);

    [DllImport("libc", EntryPoint = "close", SetLastError = true)]
    private static extern int Close(int file);

    [DllImport("libc", EntryPoint = "read", SetLastError = true)]
    private static extern nint Read(int file, [Out] byte[] bytes, nint count);

    [DllImport("libc", EntryPoint = "pread", SetLastError = true)]
    private static extern nint Pread(int file, [Out] byte[] bytes, nint count, long offset);

    [DllImport("libc", EntryPoint = "write", SetLastError = true)]
    private static extern nint Write(int file, [In] byte[] bytes, nint count);

    [DllImport("libc", EntryPoint = "lseek", SetLastError = true)]
    private static extern long Lseek(int file, long offset, int origin);

    [DllImport("libc", EntryPoint = "ftruncate", SetLastError = true)]
    private static extern int Ftruncate(int file, long size);

    [DllImport("libc", EntryPoint = "mkdir", SetLastError = true)]
    private static extern int Mkdir(byte[] path, int mode);

    [DllImport("libc", EntryPoint = "rmdir", SetLastError = true)]
    private static extern int Rmdir(byte[] path);

    [DllImport("libc", EntryPoint = "unlink", SetLastError = true)]
    private static extern int Unlink(byte[] path);

    [DllImport("libc", EntryPoint = "rename", SetLastError = true)]
    private static extern int Rename(byte[] from, byte[] to);

    [DllImport("libc", EntryPoint = "link", SetLastError = true)]
    private static extern int Link(byte[] from, byte[] to);

    [DllImport("libc", EntryPoint = "symlink", SetLastError = true)]
    private static extern int Symlink(byte[] target, byte[] path);

    [DllImport("libc", EntryPoint = "readlink", SetLastError = true)]
    private static extern nint Readlink(byte[] path, [Out] byte[] bytes, nint count);

    [DllImport("libc", EntryPoint = "access", SetLastError = true)]
    private static extern int Access(byte[] path, int mode);
}
