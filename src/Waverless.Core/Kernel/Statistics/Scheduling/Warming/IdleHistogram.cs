namespace Waverless.Scheduling.Warming;

/// <summary>
/// Counts an app's idle times from 10 seconds to 2 days in logarithmic buckets, and estimates when the
/// next call arrives. Not thread-safe.
/// </summary>
internal sealed class IdleHistogram
{
    private const int BucketsPerDoubling = 8;

    // The last bucket contains all longer times.
    private const int Buckets = 115;

    /// <summary>Total count above which all counts are halved, so that old patterns fade.</summary>
    private const float CountMax = 128;

    /// <summary>Count that is assumed for "at any time", and again for "never".</summary>
    private const double Prior = 0.25;

    private static readonly double[][] Kernels = [Kernel(0.5), Kernel(2), Kernel(5), Kernel(12)];

    private readonly float[] _all = new float[Buckets];
    private readonly float[] _unannounced = new float[Buckets];

    // Smoothed counts of each bucket and all later ones.
    private readonly double[] _allFrom = new double[Buckets + 1];
    private readonly double[] _unannouncedFrom = new double[Buckets + 1];
    private bool _isSmoothed;

    public float Count { get; private set; }

    /// <summary>Mean of the idle times at the last call of <see cref="HitsPerHour"/>.</summary>
    public double MeanHours { get; private set; }

    /// <summary>Counts an idle time.</summary>
    /// <param name="idleMs">Time between two uses of the app.</param>
    /// <param name="isAnnounced">
    /// Whether a timer or another function announced the call early enough to start the app.
    /// </param>
    public void Add(long idleMs, bool isAnnounced)
    {
        var bucket = (int)PositionOf(idleMs);
        _all[bucket]++;
        _unannounced[bucket] += isAnnounced ? 0 : 1;
        _isSmoothed = false;
        if (++Count > CountMax)
        {
            Count /= 2;
            for (var i = 0; i < Buckets; i++)
            {
                (_all[i], _unannounced[i]) = (_all[i] / 2, _unannounced[i] / 2);
            }
        }
    }

    /// <summary>
    /// Returns the cold starts that a warm instance avoids per hour, if the app has been idle for
    /// <paramref name="idleMs"/> and stays warm for up to <paramref name="windowMs"/> more.
    /// </summary>
    public double HitsPerHour(long idleMs, long windowMs)
    {
        if (!_isSmoothed)
        {
            var kernel = Kernels.MaxBy(Likelihood)!;
            Smooth(_all, kernel, _allFrom);
            Smooth(_unannounced, kernel, _unannouncedFrom);
            MeanHours =
                _all.Select(
                        (count, bucket) => count * Math.Pow(2, (double)bucket / BucketsPerDoubling)
                    )
                    .Sum()
                * WarmLimits.IdleMsMin
                / TimeSpan.MillisecondsPerHour
                / Math.Max(1, Count);
            _isSmoothed = true;
        }

        var (from, to) = (PositionOf(idleMs), PositionOf(idleMs + windowMs));
        var hits = At(_unannouncedFrom, from) - At(_unannouncedFrom, to);
        var waiting = (At(_allFrom, from) + At(_allFrom, to)) / 2;
        return hits / waiting * TimeSpan.MillisecondsPerHour / windowMs;
    }

    public void Write(BinaryWriter writer)
    {
        for (var i = 0; i < Buckets; i++)
        {
            writer.Write(_all[i]);
            writer.Write(_unannounced[i]);
        }
    }

    public void Read(BinaryReader reader)
    {
        for (var i = 0; i < Buckets; i++)
        {
            Count += _all[i] = reader.ReadSingle();
            _unannounced[i] = reader.ReadSingle();
        }
    }

    private static double PositionOf(long idleMs) =>
        Math.Min(
            Math.Log2(Math.Max(1, (double)idleMs / WarmLimits.IdleMsMin)) * BucketsPerDoubling,
            Buckets - 1
        );

    private static double At(double[] sums, double position) =>
        double.Lerp(sums[(int)position], sums[(int)position + 1], position - (int)position);

    /// <summary>Returns the weights of a normal distribution by distance in buckets.</summary>
    private static double[] Kernel(double width)
    {
        var weights = new double[Buckets];
        for (var i = 0; i <= 4 * width; i++)
        {
            weights[i] = Math.Exp(-i * i / (2 * width * width));
        }

        var sum = (2 * weights.Sum()) - weights[0];
        return Array.ConvertAll(weights, weight => weight / sum);
    }

    private static double Density(float[] counts, double[] kernel, int bucket)
    {
        var sum = (Prior / Buckets) + (counts[bucket] * kernel[0]);
        for (var far = 1; kernel[far] > 0; far++)
        {
            sum += bucket >= far ? counts[bucket - far] * kernel[far] : 0;
            sum += bucket + far < Buckets - 1 ? counts[bucket + far] * kernel[far] : 0;
        }

        return sum;
    }

    private static void Smooth(float[] counts, double[] kernel, double[] sums)
    {
        sums[Buckets] = sums[Buckets - 1] = Prior + counts[^1];
        for (var i = Buckets - 2; i >= 0; i--)
        {
            sums[i] = sums[i + 1] + Density(counts, kernel, i);
        }
    }

    /// <summary>
    /// Rates how well a kernel predicts each idle time from the others. Regular calls favor a narrow
    /// kernel, and a few random calls favor a wide one.
    /// </summary>
    private double Likelihood(double[] kernel)
    {
        var sum = 0.0;
        for (var i = 0; i < Buckets - 1; i++)
        {
            if (_all[i] > 0)
            {
                var own = Math.Min(1, _all[i]) * kernel[0];
                sum += _all[i] * Math.Log(Density(_all, kernel, i) - own);
            }
        }

        return sum;
    }
}
