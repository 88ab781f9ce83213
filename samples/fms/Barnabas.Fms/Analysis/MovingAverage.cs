namespace Barnabas.Fms.Analysis;

/// <summary>The mean of the most recent readings. Not thread-safe.</summary>
internal sealed class MovingAverage(int window)
{
    private readonly double[] _values = new double[window];
    private double _sum;
    private int _next;
    private int _count;

    /// <summary>The mean so far; NaN before the first value.</summary>
    public double Mean => _count == 0 ? double.NaN : _sum / _count;

    /// <summary>Adds a value and returns the new mean. NaN is ignored.</summary>
    public double Add(double value)
    {
        if (double.IsNaN(value))
            return Mean;
        if (_count == window)
            _sum -= _values[_next];
        else
            _count++;
        _values[_next] = value;
        _sum += value;
        if (++_next == window)
        {
            _next = 0;
            // Recompute the sum so that rounding errors do not accumulate.
            _sum = 0;
            foreach (var kept in _values)
                _sum += kept;
        }

        return Mean;
    }
}
