topics:
  readings:
    config:
      retention.ms: 30d
  averages:
  alerts:
