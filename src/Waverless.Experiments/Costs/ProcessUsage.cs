using System.Globalization;

namespace Waverless.Experiments.Costs;

/// <summary>
/// Reads the processor time and memory use of local processes and their descendants from <c>/proc</c>
/// on Linux. The figures for a node include the processes of its apps. The processor time also
/// includes child processes that have ended.
/// </summary>
/// <param name="roots">Ids of the processes.</param>
internal sealed class ProcessUsage(params int[] roots) : IUsageSource
{
    private const string Processes = "/proc";

    // Unit of processor time in /proc, the same on all platforms.
    private const double TicksPerSecond = 100;

    /// <summary>Whether the operating system reports the usage of processes in <c>/proc</c>.</summary>
    public static bool IsSupported => File.Exists($"{Processes}/self/stat");

    public ValueTask<Usage?> ReadAsync(CancellationToken ct)
    {
        var all = Directory
            .EnumerateDirectories(Processes)
            .Select(folder => Path.GetFileName(folder))
            .Where(name => char.IsAsciiDigit(name[0]))
            .Select(ProcessStat.Read)
            .OfType<ProcessStat>()
            .ToDictionary(process => process.Id);
        if (!roots.All(all.ContainsKey))
        {
            return new(default(Usage?));
        }

        var own = all.Values.Where(process => IsInProcessTree(process, all)).ToList();
        var pages = own.Sum(process => process.Pages);
        return new(
            new Usage(
                own.Sum(process => process.Ticks) / TicksPerSecond,
                pages * (double)Environment.SystemPageSize
            )
        );
    }

    private bool IsInProcessTree(ProcessStat process, Dictionary<int, ProcessStat> all)
    {
        // Limit the number of steps. A process id can be reused while /proc is read, so the parent
        // ids may form a cycle.
        for (var steps = 0; steps < all.Count; steps++)
        {
            if (roots.Contains(process.Id))
            {
                return true;
            }

            if (!all.TryGetValue(process.Parent, out var parent))
            {
                return false;
            }

            process = parent;
        }

        return false;
    }

    /// <summary>Values from the file <c>stat</c> of a process.</summary>
    /// <param name="Id">Id of the process.</param>
    /// <param name="Parent">Id of the parent process.</param>
    /// <param name="Ticks">
    /// Processor time, including that of child processes that have ended.
    /// </param>
    /// <param name="Pages">Resident memory, in pages.</param>
    private sealed record ProcessStat(int Id, int Parent, long Ticks, long Pages)
    {
        private const int ParentField = 1;
        private const int FirstTimeField = 11;
        private const int TimeFields = 4;
        private const int ResidentField = 21;

        /// <summary>
        /// Reads the <c>stat</c> file of a process. Returns null if the process has ended.
        /// </summary>
        public static ProcessStat? Read(string id)
        {
            string line;
            try
            {
                line = File.ReadAllText($"{Processes}/{id}/stat");
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                return null;
            }

            // The process name is in parentheses and may itself contain spaces and parentheses.
            var fields = line[(line.LastIndexOf(')') + 2)..].Split(' ');
            return new ProcessStat(
                int.Parse(id, CultureInfo.InvariantCulture),
                (int)Number(ParentField),
                Enumerable.Range(FirstTimeField, TimeFields).Sum(Number),
                Number(ResidentField)
            );

            long Number(int field) => long.Parse(fields[field], CultureInfo.InvariantCulture);
        }
    }
}
